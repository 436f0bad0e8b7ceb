"""Two clusters of real processes that are one store: `east` is the home."""
import os
import shutil
import tempfile

from tests.support.cluster import Cluster, dunlin

EAST, WEST = "us-east-1", "eu-west-1"


class Region(Cluster):
    """A cluster whose nodes have gates and take tickets."""

    def __init__(self, region, redirect, nodes=3, **more):
        self.region = region
        super().__init__(nodes=nodes, partitions=1, roles='["database", "storage", "access", "queue"]',
                         extra=f'[region]\nredirect = "{redirect}"', **more)
        with open(self.file, encoding="utf-8") as file:
            text = file.read()
        keys = f'[s3]\nregion = "{region}"\ndomain = "{region}.test"\n'
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(text.replace("[s3]\n", keys) if "[s3]\n" in text else text + keys)

    def node_text(self, name, roles, ports, extra=""):
        text = super().node_text(name, roles, ports, extra)
        for plane in ("gate", "pages"):
            # Those for legs and balancers are free here.
            self.ports[name][plane] = self.ports[name]["leg" if plane == "gate" else "balancer"]
            text += f'{plane} = "{self.hosts[name]}:{self.ports[name][plane]}"\n'
        return text


class World:
    def __init__(self, redirect="permanent", nodes=3):
        self.folder = tempfile.mkdtemp(prefix="dunlin-world-")
        self.east, self.west = Region(EAST, redirect, nodes), Region(WEST, redirect, nodes)
        while self.ports_of(self.east) & self.ports_of(self.west):
            self.west.close()
            self.west = Region(WEST, redirect, nodes)
        self.file = os.path.join(self.folder, "world.toml")
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(f'regions = ["{self.east.file}", "{self.west.file}"]\n')

    @staticmethod
    def ports_of(region):
        return {port for node in region.ports.values() for port in node.values()}

    def up(self):
        done = dunlin("up", self.file, "--detach")
        if done.returncode != 0:
            raise AssertionError(f"dunlin up failed:\n{done.stdout}\n{done.stderr}\n{self.logs()}")
        return done.stdout

    def logs(self):
        return self.east.logs() + self.west.logs()

    def close(self):
        self.east.close()
        self.west.close()
        shutil.rmtree(self.folder, ignore_errors=True)


def make_in_west(s3, bucket):
    s3.create_bucket(Bucket=bucket, CreateBucketConfiguration={"LocationConstraint": WEST})
