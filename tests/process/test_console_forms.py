"""Every form of the console, in Chromium. See test_console.py."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.every_form import EveryForm, FourNodes, TheList  # noqa: E402, F401

if __name__ == "__main__":
    unittest.main(warnings="ignore")
