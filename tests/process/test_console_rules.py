"""What the console's dialogs, summaries and errors say, in Chromium. See test_console.py."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.rules import *  # noqa: E402, F401, F403
from tests.process.console.uploads import *  # noqa: E402, F401, F403

if __name__ == "__main__":
    unittest.main(warnings="ignore")
