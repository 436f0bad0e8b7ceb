"""Uploads that are hashed side by side on real threads each get their own digests."""
import base64
import hashlib
import pathlib
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import botocore.exceptions

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from tests.support.cluster import Cluster, content, dunlin  # noqa: E402


class Hashing(unittest.TestCase):
    def test_concurrent_uploads_of_unequal_lengths(self):
        cluster = Cluster(nodes=1, partitions=1)
        self.addCleanup(cluster.close)
        cluster.up("--no-restart")
        s3 = cluster.s3("n1", read_timeout=60)
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket="objects")
        self.assertEqual(dunlin("bucket", "create", cluster.file, "files", "--files").returncode, 0)
        kinds = [{"Bucket": "objects"}, {"Bucket": "files"}, {"Bucket": "objects", "ServerSideEncryption": "AES256"}]

        def upload(number):
            body, how = content(number, 200_000 + 170_003 * number), {"Key": str(number), **kinds[number % 3]}
            with self.assertRaisesRegex(botocore.exceptions.ClientError, "BadDigest"):
                s3.put_object(Body=body, ContentMD5=base64.b64encode(hashlib.md5(body[:-1]).digest()).decode(), **how)
            put = s3.put_object(Body=body, ChecksumSHA256=base64.b64encode(hashlib.sha256(body).digest()).decode(), **how)
            self.assertEqual(put["ETag"], f'"{hashlib.md5(body).hexdigest()}"', how)
            self.assertTrue(s3.get_object(Bucket=how["Bucket"], Key=how["Key"])["Body"].read() == body, how)

        with ThreadPoolExecutor(24) as pool:
            list(pool.map(upload, range(24)))


if __name__ == "__main__":
    unittest.main()
