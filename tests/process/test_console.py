"""U5 and Q16: the web console in Chromium, against real nodes. DUNLIN_SCREENSHOTS names a folder for pictures of all pages."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.company import *  # noqa: E402, F401, F403
from tests.process.console.lab import *  # noqa: E402, F401, F403
from tests.process.console.named_operators import *  # noqa: E402, F401, F403
from tests.process.console.operators import *  # noqa: E402, F401, F403
from tests.process.console.providers import *  # noqa: E402, F401, F403
from tests.process.console.served import *  # noqa: E402, F401, F403

if __name__ == "__main__":
    unittest.main(warnings="ignore")
