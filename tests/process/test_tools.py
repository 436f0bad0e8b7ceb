"""The developers' tools: the compiler cache as the build uses it, and the options of dunlin-soak."""
import json
import os
import runpy
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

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
        compiler = self.compiler_of("messages/CMakeFiles/dunlin_lean_headers.dir/cmake_pch.hxx.gch")
        (self.folder / "all.hxx").write_text('#include "one.hpp"\n')
        for comment in "short", "somewhat_longer":
            (self.folder / "user.cpp").write_text(f'#include "one.hpp"\nint {comment}_name;\n')
            (self.folder / "one.hpp").write_text(f"#pragma once\nstruct one {{}};  // {comment}\n")
            for words in ("-x c++-header -c all.hxx -o all.hxx.gch", "-include all.hxx -c user.cpp"):
                done = subprocess.run([*compiler, "-fpch-preprocess", "-MD", *words.split()], cwd=self.folder, capture_output=True, text=True,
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
