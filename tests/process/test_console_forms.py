"""Every form of the console, in Chromium. See test_console.py."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.process.console.bucket_forms import BucketForms  # noqa: E402, F401
from tests.process.console.cluster_forms import ClusterForms, FourNodes  # noqa: E402, F401
from tests.process.console.every_form import TheList  # noqa: E402, F401
from tests.process.console.file_forms import FileForms  # noqa: E402, F401
from tests.process.console.identity_forms import IdentityForms  # noqa: E402, F401

if __name__ == "__main__":
    unittest.main(warnings="ignore")
