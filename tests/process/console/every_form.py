"""Fails for a form that no test takes through form_checks.py. It imports all modules that have such tests."""
import unittest

from tests.process.console import bucket_forms, cluster_forms, company, file_forms, identity_forms, lab, uploads, users  # noqa: F401
from tests.process.console.form_checks import KINDS, covered


class TheList(unittest.TestCase):
    def test_each_form_has_a_test(self):
        self.assertEqual(sorted(covered), sorted(KINDS))
