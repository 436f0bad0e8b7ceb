"""U2: unmodified applications from conda-forge. tools/applications installs them and starts the cluster."""
import io
import os
import pathlib
import subprocess
import unittest

import boto3
import pyarrow
import pyarrow.dataset
import pyarrow.fs
import s3fs

ENDPOINT = os.environ["AWS_ENDPOINT_URL"]
LARGE = os.urandom(12 << 20)


class Applications(unittest.TestCase):
    def test_pyarrow_writes_reads_and_moves_a_data_set(self):
        store = pyarrow.fs.S3FileSystem(endpoint_override=ENDPOINT, allow_bucket_creation=True)
        store.create_dir("arrow")
        table = pyarrow.table({"n": range(300), "data": [os.urandom(90_000) for _ in range(300)], "kind": ["a b", "c+d"] * 150})
        pyarrow.dataset.write_dataset(table, "arrow/first", filesystem=store, format="parquet", partitioning=["kind"], partitioning_flavor="hive")
        for before, after in ("first", "second"), ("second", "third"):
            data = pyarrow.dataset.dataset(f"arrow/{before}", filesystem=store, partitioning="hive")
            self.assertTrue(data.to_table().sort_by("n").equals(table))
            for path in data.files:
                store.move(path, path.replace(before, after))
        store.delete_dir_contents("arrow")
        self.assertEqual(store.get_file_info(pyarrow.fs.FileSelector("arrow")), [])

    def test_s3fs_appends_moves_and_creates_exclusively(self):
        store = s3fs.S3FileSystem()
        store.mkdir("fsspec")
        for mode in "wb", "ab":
            with store.open("fsspec/d/a b+c", mode, block_size=5 << 20) as file:
                file.write(LARGE)
        store.mv("fsspec/d/a b+c", "fsspec/moved")
        self.assertRaises(FileExistsError, store.pipe_file, "fsspec/moved", b"x", mode="create")
        self.assertTrue(store.cat("fsspec/moved") == LARGE * 2)
        self.assertEqual(store.find("fsspec"), ["fsspec/moved"])
        store.rm("fsspec", recursive=True)

    def test_s5cmd_syncs_and_moves_keys_with_spaces_and_plus_signs(self):
        files = {"a b": b"space", "a+b": b"plus", "large": LARGE}
        os.mkdir("up")
        for name, data in files.items():
            pathlib.Path("up", name).write_bytes(data)
        for words in ("mb s3://five", "sync --part-size 5 up/ s3://five/one/", "mv s3://five/one/* s3://five/two/",
                      "cp s3://five/two/* down/", "rm s3://five/*", "rb s3://five"):
            subprocess.run(["s5cmd", "--log", "error", "--endpoint-url", ENDPOINT, *words.split()], check=True)
        self.assertTrue({path.name: path.read_bytes() for path in pathlib.Path("down").iterdir()} == files)

    def test_boto3_agrees_on_each_checksum_that_it_can_compute(self):
        s3 = boto3.client("s3")
        s3.create_bucket(Bucket="sums")
        for algorithm in "CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256", "SHA512", "XXHASH64", "XXHASH3", "XXHASH128":
            for data in LARGE[:3_000_001], LARGE:
                with self.subTest(algorithm=algorithm, size=len(data)):
                    s3.upload_fileobj(io.BytesIO(data), "sums", "k", {"ChecksumAlgorithm": algorithm})
                    got = s3.get_object(Bucket="sums", Key="k", ChecksumMode="ENABLED")
                    self.assertIn(f"Checksum{algorithm}", got)
                    self.assertTrue(got["Body"].read() == data)


if __name__ == "__main__":
    unittest.main()
