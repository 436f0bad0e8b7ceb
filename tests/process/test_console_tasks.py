"""Daily work in the console, in Chromium. See test_console.py."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.forms import *  # noqa: E402, F401, F403
from tests.process.console.overview import *  # noqa: E402, F401, F403
from tests.process.console.tasks import *  # noqa: E402, F401, F403

if __name__ == "__main__":
    unittest.main(warnings="ignore")
