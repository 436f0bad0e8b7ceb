"""The developers' tools: the compiler cache as the build uses it, the static checks, and the options of dunlin-soak."""
import json
import os
import runpy
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "tools"
BUILD = Path(os.environ.get("DUNLIN_BUILD", Path(__file__).resolve().parents[2] / "build/release"))


class Tools(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def compiler_of(self, target):
        """Returns the build's command for that target, up to and including the compiler."""
        said = subprocess.run(["ninja", "-C", BUILD, "-t", "commands", target], capture_output=True, text=True, check=True).stdout
        words = shlex.split(said.splitlines()[-1])
        return words[:next(at for at, word in enumerate(words) if word.startswith("-"))]

    def test_a_changed_comment_renews_a_cached_precompiled_header(self):
        header = max(BUILD.glob("messages/CMakeFiles/dunlin_lean_headers.dir/cmake_pch.hxx.?ch"), key=os.path.getmtime)
        compiler = self.compiler_of(header.relative_to(BUILD))
        compiler += ["-fpch-preprocess"] if header.suffix == ".gch" else ["-Xclang", "-fno-pch-timestamp"]
        (self.folder / "all.hxx").write_text('#include "one.hpp"\n')
        for comment in "short", "somewhat_longer":
            (self.folder / "user.cpp").write_text(f'#include "one.hpp"\nint {comment}_name;\n')
            (self.folder / "one.hpp").write_text(f"#pragma once\nstruct one {{}};  // {comment}\n")
            for words in (f"-x c++-header -c all.hxx -o all.hxx{header.suffix}", "-include all.hxx -c user.cpp"):
                done = subprocess.run([*compiler, "-MD", *words.split()], cwd=self.folder, capture_output=True, text=True,
                                      env={**os.environ, "CCACHE_DIR": str(self.folder / "cache")}, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_reasons_of_failed_tests_are_repeated(self):
        (self.folder / "noisy.py").write_text(
            "import atexit, unittest\natexit.register(print, 'noise\\n' * 100)\n"
            "class Noisy(unittest.TestCase):\n    def test_sum(self): self.assertEqual(1 + 1, 3)\nunittest.main()\n")
        (self.folder / "CTestTestfile.cmake").write_text(
            'add_test(good echo fine)\nadd_test(script /usr/bin/python3 noisy.py)\n'
            'add_test(unit sh -c "echo a.cpp:7: Failure && seq 100 && false")\nadd_test(crash sh -c "seq 900 && kill -9 $$")\n')
        subprocess.run(["ctest", "--output-junit", "report.xml"], cwd=self.folder, capture_output=True, check=False)
        said = subprocess.check_output([Path(__file__).resolve().parents[2] / "tools/failures", self.folder / "report.xml"], text=True)
        for expected in "script failed:\n  FAIL: test_sum", "2 != 3", "unit failed:\n  a.cpp:7: Failure", "crash failed:", " 900\n":
            self.assertIn(expected, said)
        self.assertNotRegex(said, "good|noise| 100\n")

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def test_two_types_of_one_name_in_one_namespace_are_found(self):
        harmless = "struct declared;\nnamespace { struct hidden {}; }\nstatic void f() { struct local {}; }\n"
        self.write("actors/one.hpp", "namespace a::b {\nstruct twice {};\nenum class kind : int { x };\nstruct other {};\n}\n" + harmless)
        self.write("messages/m.proto", 'syntax = "proto3";\npackage a.b;\nmessage Row {\n  message other {}\n}\n')
        self.write("apps/two.cpp", "namespace a { struct other {}; namespace b {\nclass twice final : base {};\n"
                                   "template <class T> struct kind {};\nstruct Row {};\n} }\n" + harmless)
        done = subprocess.run([TOOLS / "check_types", self.folder], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(done.stdout.splitlines()[:-1], ["a::b::twice is defined in actors/one.hpp:2 and apps/two.cpp:2",
                                                         "a::b::kind is defined in actors/one.hpp:3 and apps/two.cpp:3",
                                                         "a::b::Row is defined in apps/two.cpp:4 and messages/m.proto:3"])

    def test_the_linter_checks_recent_files_again_when_their_inputs_change(self):
        def git(*words, hour=0):
            subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.folder, check=True,
                           capture_output=True, env={**os.environ, "GIT_COMMITTER_DATE": f"2026-01-01T{hour:02}:00:00Z"})

        def commit(name, text, hour):
            self.write(name, text)
            git("add", name)
            git("commit", "-m", name, hour=hour)

        def lint(*words):
            return subprocess.run([self.folder / "tools/lint", *words], capture_output=True, text=True, check=False).stdout

        (self.folder / "tools").mkdir()
        shutil.copy(TOOLS / "lint", self.folder / "tools")
        self.write("build/release/compile_commands.json", json.dumps([{"command": "c++", "file": f"{self.folder}/tests/unit/a.cpp"}]))
        git("init")
        commit(".clang-tidy", (TOOLS.parent / ".clang-tidy").read_text(), 0)
        git("tag", "8d01fb8")
        commit("old.cpp", "bool same(int x) { return x == x; }\n", 1)
        commit("inner.hpp", "using number = double;\n", 2)
        commit("outer.hpp", '#include "inner.hpp"\n', 3)
        commit("new.cpp", '#include "outer.hpp"\ndouble half(number x) { return x / 2; }\n', 19)
        commit("README", "", 20)
        self.assertIn("1 files, of which 0 had passed before: nothing found", lint())
        self.assertIn("1 files, of which 1 had passed before", lint())
        self.assertIn("misc-redundant-expression", lint("--all"))
        self.write("inner.hpp", "using number = int;\n")
        for _ in "12":  # A failure is not cached.
            self.assertIn("bugprone-integer-division", lint())

    def soak(self, *words):
        return subprocess.run([BUILD / "apps/soak/dunlin-soak", *words], capture_output=True, text=True, check=False)

    def test_a_soak_skips_the_seeds_with_other_knobs(self):
        taken = {}
        for value in "01":
            # The limit ends each trial early: only the choice of the seeds matters.
            self.soak("--count", "2", "--knob", f"reshaped={value}", "--cpu-limit", "1", "--json", self.folder / "out.json")
            taken[value] = {one["seed"] for one in json.loads((self.folder / "out.json").read_text())["each"]}
        self.assertEqual(len(taken["0"] | taken["1"]), 4, taken)
        refused = self.soak("--knob", "reshaped=2")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("no seed has these knobs", refused.stderr)

    def test_a_soak_resumes_only_the_count_of_the_same_code(self):
        tool = runpy.run_path(str(Path(__file__).resolve().parents[2] / "tools/soak"))
        record = str(self.folder / "soak.json")
        tool["save"](record, {**tool["load"](record, "1", "commit", True), "seeds": 100, "next_seed": 1_000_101})
        for code, resume, expected in ("1", True, (100, 1_000_101)), ("1", False, (0, 1_000_101)), ("2", True, (0, 2_000_001)):
            state = tool["load"](record, code, "later", resume)
            self.assertEqual((state["seeds"], state["next_seed"]), expected)

    def test_a_soak_runs_only_the_scenes(self):
        said = self.soak("--scenes", "--seed", "1").stdout
        self.assertIn("1 passed", said)
        self.assertIn(" 0 operations of clients", said)


if __name__ == "__main__":
    unittest.main()
