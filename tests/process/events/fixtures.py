"""The shared RabbitMQ, and clusters with targets."""
import atexit
import functools
import json
import shutil
import tempfile
import unittest
from pathlib import Path

from tests.support.brokers import PASSWORD, RabbitMq
from tests.support.certificate import self_signed
from tests.support.cluster import dunlin, wait_for
from tests.support.s3_client import S3Client
from tests.support.trial import TrialCluster

FOLDER = tempfile.mkdtemp(prefix="dunlin-brokers-")
atexit.register(shutil.rmtree, FOLDER, ignore_errors=True)
IDENTITY = self_signed(FOLDER, "DNS:localhost")
Path(FOLDER, "password").write_text(PASSWORD + "\n")


@functools.cache
def rabbit():
    broker = RabbitMq(FOLDER, *IDENTITY)
    atexit.register(broker.close)
    broker.start()
    return broker


def target(name, url, **keys):
    keys = {"name": name, "url": url, "buckets": "*", "secret_file": f"{FOLDER}/password"} | keys
    return "[[target]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items() if value)


def records(bodies):
    return [record for body in list(bodies) for record in json.loads(body).get("Records", [])]


class WithTargets(unittest.TestCase):
    @classmethod
    def start(cls, tables, **shape):
        cls.cluster = TrialCluster(partitions=1, extra=tables, **shape)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.begin().wait_whole()
        cls.s3, cls.environment = cls.cluster.s3("n1"), cls.cluster.environment()

    def command(self, command, *words, code=0):
        done = dunlin(*command.split(), self.cluster.file, *words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def client(self, node):
        made = S3Client("127.0.0.1", self.cluster.ports[node]["s3"], self.environment, timeout=20)
        self.addCleanup(made.close)
        return made

    def notify(self, name, **options):
        """Makes a bucket that is named like its target."""
        self.s3.create_bucket(Bucket=name)
        rule = {"QueueArn": f"arn:aws:sqs:us-east-1:000000000000:{name}", "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]}
        self.s3.put_bucket_notification_configuration(Bucket=name, NotificationConfiguration={"QueueConfigurations": [rule]}, **options)

    def backlog(self, name):
        return next(one for one in json.loads(self.command("events", "--json"))["targets"] if one["name"] == name)

    def drain(self, name):
        wait_for(f"the backlog of {name} is empty", 90, lambda: self.backlog(name)["events"] == 0)
