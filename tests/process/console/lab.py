"""These tests drive the lab, which shows a simulated cluster."""
import re
import subprocess

from tests.process.console.fixtures import InBrowser, page, scratch
from tests.process.console.form_checks import FormChecks, covers
from tests.support.cluster import BINARY, Cluster, dunlin, wait_for


class Lab(FormChecks, InBrowser):
    def open_lab(self, **shape):
        cluster = Cluster(**shape)
        self.addCleanup(cluster.close)
        lab = self.enterContext(subprocess.Popen([BINARY, "console", cluster.file, "--seed", "7"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(lab.terminate)
        page.driver.get(lab.stdout.readline())
        page.see("The cluster is healthy")
        return cluster.file

    def select(self, *numbers):
        for number in numbers:
            page.run("document.querySelectorAll('.node')[arguments[0] - 1].click()", number)

    @covers("lab.run")
    def test_clicks_become_a_scenario_that_replays(self):
        file = self.open_lab()
        self.assertEqual(page.run("return fetch('api/lab', {method: 'POST', body: '\"heal()\"'}).then(answer => answer.status)"), 401)
        self.select(1)
        page.click("Crash")
        page.click("+10 s")
        page.see("The cluster is degraded")
        self.select(2, 3)
        page.click("Cut their link")
        page.click("+10 s")
        page.see("No link to n3")
        page.see("The cluster is down")
        self.check_looks("lab")
        for line, words in ("print('fir' .. 'st')", "first"), ("crsh 'n1'", "did you mean"), ("print('at' .. 'time', now())", "attime"):
            self.go_on("lab.run", words, line=line)
        page.click("Save as a scenario")
        wait_for("the scenario", 20, (scratch / "lab.lua").exists)
        ran = dunlin("run", file, str(scratch / "lab.lua"), "--seed", "7")
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertIn(re.search(r"attime \S+", page.text())[0], ran.stdout)

    def test_fifty_nodes_fit_on_one_screen(self):
        roles = {f"n{number}": '["database", "storage", "access"]' if number <= 5 else '["storage"]' for number in range(1, 51)}
        self.open_lab(nodes=50, roles=roles)
        self.select(17)
        page.click("Crash")
        page.see("49 of 50")
        self.check_looks("fifty")
        self.assertLess(page.find(".racks")[0].rect["height"], 800)
