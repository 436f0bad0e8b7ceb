"""An encrypted file bucket serves libnfs and boto3, and no node's folder or backup has its plain text."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

import botocore.exceptions

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import Cluster, content, dunlin, free_ports, sha  # noqa: E402

MARK = b"<plain text>"


def marked(seed, size):
    noise = content(seed, size)
    return b"".join(MARK + noise[at:at + 500] for at in range(0, size, 512))[:size]


class EncryptedFiles(unittest.TestCase):
    def setUp(self):
        self.own = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = Cluster(nodes=1, partitions=1, extra='[nfs]\nclients = ["127.0.0.1"]')
        self.addCleanup(self.cluster.close)
        self.port, = free_ports(1)
        file = pathlib.Path(self.cluster.file)
        file.write_text(file.read_text().replace('name = "n1"\n', f'name = "n1"\nnfs = "127.0.0.1:{self.port}"\n'))
        self.cluster.up("--no-restart")
        self.s3 = self.cluster.s3("n1")

    def order(self, *words, code=0):
        done = dunlin(*(self.cluster.file if word == "FILE" else word for word in words))
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def url(self, path):
        return f"nfs://127.0.0.1/{path}?version=4&nfsport={self.port}"

    def files_with_plain_text(self):
        everything = [*pathlib.Path(self.cluster.folder).rglob("*"), *(self.own / "archive").rglob("*")]
        return [str(one) for one in everything if one.is_file() and MARK in one.read_bytes()]

    def test_both_protocols_and_a_restore_leave_no_plain_text(self):
        self.assertIn("encrypted with AES256", self.order("bucket", "create", "FILE", "home", "--files", "--encrypt"))
        # Debian's libnfs cannot write 4 KiB or more.
        files = {"nfs": marked(1, 3000), "small": marked(2, 900), "large": marked(3, 1_500_000), "parts": marked(4, 9 << 20)}
        for name in "nfs", "parts":
            (self.own / name).write_bytes(files[name])
        subprocess.run(["nfs-cp", self.own / "nfs", self.url("home//nfs")], check=True, timeout=60, stdout=subprocess.DEVNULL)
        self.s3.put_object(Bucket="home", Key="small", Body=files["small"], ServerSideEncryption="AES256")
        self.s3.upload_file(str(self.own / "parts"), "home", "parts", ExtraArgs={"ServerSideEncryption": "AES256"})
        self.s3.put_bucket_encryption(Bucket="home", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}}]})
        self.s3.put_object(Bucket="home", Key="large", Body=files["large"])
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "encrypts all new contents with aws:kms"):
            self.s3.put_object(Bucket="home", Key="weaker", Body=b"x", ServerSideEncryption="AES256")

        archive = str(self.own / "archive")
        self.order("backup", "create", "FILE", archive)
        self.order("restore", "FILE", archive, "--bucket", "home", "--key", "large", "--as", "restored")
        files["restored"] = files["large"]
        self.cluster.kill("n1")
        self.assertEqual(self.files_with_plain_text(), [])
        self.cluster.start_node("n1")
        self.cluster.wait_verdict("ok")
        for name, body in files.items():
            got = self.s3.get_object(Bucket="home", Key=name)
            self.assertEqual((sha(got["Body"].read()), got["ServerSideEncryption"]),
                             (sha(body), "aws:kms" if body is files["large"] else "AES256"), name)
            self.assertEqual(sha(subprocess.check_output(["nfs-cat", self.url(f"home//{name}")], timeout=60)), sha(body), name)

        self.order("bucket", "create", "FILE", "open", "--files")
        self.s3.put_object(Bucket="open", Key="small", Body=files["small"])
        self.assertIn("has no KMS key", self.order("bucket", "encrypt", "FILE", "open", "--kms-key", "missing", code=1))
        self.assertIn("encrypted with AES256", self.order("bucket", "encrypt", "FILE", "open"))
        self.assertNotIn("ServerSideEncryption", self.s3.head_object(Bucket="open", Key="small"))
        self.cluster.kill("n1")
        self.assertNotEqual(self.files_with_plain_text(), [], "the search cannot find anything")


if __name__ == "__main__":
    unittest.main()
