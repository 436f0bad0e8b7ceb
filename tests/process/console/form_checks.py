"""The checks that every form must pass, by its kind in apps/console/web/forms.ts."""
import functools
import json
import pathlib
import re

from selenium.webdriver.common.by import By
from tests.process.console.fixtures import Served, page

LISTS = (pathlib.Path(__file__).resolve().parents[3] / "apps/console/web/forms.ts").read_text()
KINDS = {name: kind for kind, names in re.findall(r"const (\w+) = \[(.*?)\]", LISTS, re.S) for name in re.findall('"(.*?)"', names)}
covered, driven = set(), set()
ACCOUNT = "arn:aws:iam::000000000000:"


def allowing(action, **more):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, **(more or {"Resource": "*"})}]})


def covers(names):
    """The test fails unless it takes each of these forms through its checks."""
    covered.update(names.split())

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            driven.clear()
            test(self)
            self.assertEqual(set(names.split()) - driven, set())
        return run
    return decorate


def reload():
    page.run("dispatchEvent(new Event('reload'))")


class FormChecks:
    """`state` reads from the cluster what a form is about, and `then` is what it returns afterwards. `within` is the XPath of the row."""

    def visit(self, where, crowd=None):
        """`crowd` gets a name that sorts first, and adds an entry of this name to the page's list."""
        page.go(where)
        reload()
        self.crowd = crowd

    def open_form(self, form, kind, subject, within):
        self.assertEqual(KINDS[form], kind)
        driven.add(form)
        opener = f'{within}//button[@data-opens="{form}"]'
        page.until(f"the button of {form}", lambda: page.run(
            "const button = document.evaluate(arguments[0], document, null, 9).singleNodeValue; button?.click(); return !!button", opener))
        page.settle()
        self.assertIn(subject, page.find("dialog h2")[0].text)
        self.assertEqual(page.find("dialog [role=alert]"), [], page.dialog())
        page.sent()

    def change_the_list(self):
        title = page.find("dialog h2")[0].text
        if self.crowd:
            FormChecks.crowded = getattr(FormChecks, "crowded", 1000) - 1
            self.crowd(name := f"aa{FormChecks.crowded}")
            reload()
            page.until("the new entry", lambda: page.driver.find_elements(By.XPATH, f'//main[contains(., "{name}")]'))
        self.assertEqual(page.find("dialog h2")[0].text, title)

    def finish(self, values, state, then, repeats):
        """`repeats` is for a form that sends its first request again after it has removed an obstacle."""
        self.change_the_list()
        page.fill(**values)
        outcome = page.submit(clicks=2)
        self.assertEqual(page.find("dialog [role=alert]"), [], outcome)
        page.dismiss()
        sent = page.sent()
        self.assertLessEqual(len(sent) - len(set(sent)), repeats, sent)
        self.assertTrue(outcome or page.result())
        page.until(f"{then!r}, and not {state()!r}", lambda: state() == then)
        return outcome or page.result()

    def edit(self, form, subject, shown, change, state, then, outside, within=""):
        """`shown` has the values of the fields, or a text that is part of one. `outside` changes the same thing to a third value."""
        self.open_form(form, "edits", subject, within)
        self.assertIn(shown, page.values()["body"]) if isinstance(shown, str) else self.assertEqual(page.values(), shown)
        before = state()
        self.assertEqual([page.submit(), page.sent(), state()], ["", [], before])

        self.open_form(form, "edits", subject, within)
        outside()
        newer = state()
        self.assertNotIn(newer, (before, then))
        page.fill(**change)
        self.assertIn("Somebody has changed", page.submit())
        self.assertEqual([page.sent(), state()], [[], newer])
        page.dismiss()

        self.refresh()
        self.open_form(form, "edits", subject, within)
        return self.finish(change, state, then, 0)

    def refresh(self):
        page.driver.execute_async_script("dispatchEvent(new Event('hashchange')); setTimeout(arguments[0])")
        page.settle()

    def add(self, form, subject, taken, fresh, state, then, within=""):
        """`taken` has the name of something that exists, with other values."""
        self.open_form(form, "additions", subject, within)
        before = state()
        page.fill(**taken)
        self.assertRegex(page.submit(), "(?i)exists|already|has this name")
        self.assertEqual(state(), before)
        page.dismiss()
        self.open_form(form, "additions", subject, within)
        return self.finish(fresh, state, then, 0)

    def do(self, form, subject, state, then, within="", repeats=0, **values):
        self.assertNotEqual(state(), then)
        self.open_form(form, "actions", subject, within)
        return self.finish(values, state, then, repeats)

    def go_on(self, form, words, **values):
        """For a form that leads to a page with these words."""
        self.assertEqual(KINDS[form], "navigations")
        driven.add(form)
        page.until(form, lambda: page.find(f'[data-form="{form}"], [data-opens="{form}"]'))
        page.run(f"""document.querySelector('[data-opens="{form}"]')?.click()""")
        page.fill(**values)
        page.sent()
        page.run(f"""const button = document.querySelector('[data-form="{form}"] [type=submit]'); button.click(); button.click()""")
        page.see(words)
        sent = page.sent()
        self.assertEqual(len(sent), len(set(sent)), sent)


class SignedIn(FormChecks, Served):
    """An operator at one node that has three further classes."""
    nodes, extra = 1, "".join(f'[[class]]\nname = "{name}"\ncopies = 1\n' for name in ("one", "two", "three"))

    def setUp(self):
        super().setUp()
        self.sign_in()
