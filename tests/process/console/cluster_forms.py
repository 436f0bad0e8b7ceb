"""Takes the forms for classes, settings, backups, nodes and partitions through form_checks.py."""
import pathlib
import re

from tests.process.console.fixtures import Served, add_addresses, page, row_with, scratch
from tests.process.console.form_checks import FormChecks, SignedIn, covers
from tests.support.cluster import Cluster, dunlin, free_ports, wait_for


class ClusterForms(SignedIn):
    @classmethod
    def setUpClass(cls):
        cls.extra = cls.extra + cls.webhook_target("hook", "*")
        super().setUpClass()

    def setting(self, key):
        return next((one["value"] for one in self.admin("/v1/settings")["settings"] if one["key"] == key), None)

    @covers("class.add protection.open bucket_class.edit scrub.start target.test cache.drop")
    def test_classes_and_upkeep(self):
        def choose(name):
            self.admin("/v1/classes", action="SET", bucket="films", policy={"tiers": [{"storage_class": "STANDARD", "class_name": name}]})

        def classes():
            return {one["name"]: one["description"] for one in self.admin("/v1/classes")["classes"]}

        def cached():
            return sum(one["figures"]["items"] for one in self.admin("/coherence")["caches"] if one["type"] == "bucket")
        self.bucket("films")
        choose("one")
        self.visit("classes")
        self.add("class.add", "class", {"name": "one", "protection": "1", "domain": "rack"}, {"name": "four", "protection": "1"}, classes,
                 {**classes(), "four": classes()["one"]})
        self.go_on("protection.open", "Wanted", bucket="films")
        self.edit("bucket_class.edit", "films", {"name": "one"}, {"name": "three"},
                  lambda: self.admin("/protection/films")["policy"]["tiers"][0]["class_name"], "three", lambda: choose("two"))
        self.visit("damage")
        self.do("scrub.start", "cluster", lambda: len(self.admin("/v1/damage")["scrubs"]), 1)
        self.visit("events")
        self.assertIn("has taken the test event", self.do("target.test", "hook", lambda: len(self.hook.requests), len(self.hook.requests) + 1))
        self.keys("films")
        self.visit("caches")
        self.do("cache.drop", "bucket", cached, 0, '//tr[td="bucket"]')

    @covers("setting.add setting.edit setting.reset cache.edit balance.edit backup.edit backup.run")
    def test_settings_of_the_cluster(self):
        def change(key, value):
            self.admin("/v1/settings", set={key: value})

        def ceiling():
            return re.search(r"accept.ceiling = (.*)", self.admin("/balance")["settings"]["in_use"])[1]

        def balance(value):
            self.admin("/balance", set={"accept.ceiling": value})
            wait_for("the node uses it", 10, lambda: ceiling() == value)
        change("objects.scrub_interval", "9d")
        self.visit("settings", lambda name: change(f"bucket.{name}.versioning", "true"))
        line, now = row_with("objects.scrub_interval"), lambda: self.setting("objects.scrub_interval")
        self.edit("setting.edit", "scrub_interval", {"value": now()}, {"value": '"11d"'}, lambda: now().strip("'\""), "11d",
                  lambda: change("objects.scrub_interval", "10d"), line)
        self.add("setting.add", "setting", {"key": "objects.scrub_interval", "value": "12d"}, {"key": "objects.repair_per_second", "value": "9MiB"},
                 lambda: [now(), bool(self.setting("objects.repair_per_second"))], [now(), True])
        self.check_looks("cluster-settings")
        self.do("setting.reset", "scrub_interval", lambda: bool(now()), False, line)
        change("cache.object.staleness_max", "3s")
        self.visit("caches")
        self.edit("cache.edit", "object", {"mode": "validated", "staleness_max": "3s"}, {"staleness_max": "5s"},
                  lambda: [one["figures"]["staleness_max_ms"] for one in self.admin("/coherence")["caches"] if one["type"] == "object"][0], 5000,
                  lambda: change("cache.object.staleness_max", "4s"), '//tr[td="object"]')
        balance("0.91")
        self.visit("balance")
        self.edit("balance.edit", "accept.ceiling", {"value": "0.91"}, {"value": "0.93"}, ceiling, "0.93", lambda: balance("0.92"),
                  row_with("accept.ceiling"))

        (archive := scratch / "archive").mkdir()
        self.admin("/v1/settings", set={"backup.to": f'"{archive}"', "backup.every": "6h", "backup.keep": "30d"})
        self.addCleanup(self.admin, "/v1/settings", unset=["backup"])
        self.visit("backups")
        shown = {"to": str(archive), "every": "6h", "keep": "30d", "per_second": "100MiB", "key_file": "", "credentials_file": ""}
        self.edit("backup.edit", "backups", shown, {"every": "2h"}, lambda: [self.admin("/v1/backups")[one] // 3_600_000 for one in (
            "every_ms", "keep_ms")], [2, 48], lambda: change("backup.keep", "2d"))
        page.see("Last verified\t")
        self.do("backup.run", str(archive), lambda: self.admin("/v1/backups")["state"]["ended_run"], 2)
        self.check_looks("backups")
        self.assertEqual([page.act("Edit schedule", to=""), self.admin("/v1/backups")["to"]], ["", ""])


class FourNodes(FormChecks, Served):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster = Cluster(nodes=4, partitions=1)
        cls.addClassCleanup(cluster.close)
        add_addresses(cluster, console=free_ports(1)[0])
        dunlin("init", cluster.file)
        for name in "n1", "n2", "n4":
            cluster.start_node(name)
        common, other = cluster.file, pathlib.Path(cluster.folder, "other.toml")
        other.write_text(pathlib.Path(common).read_text() + '[audit]\nrequests = "all"\n')
        cluster.file = str(other)
        cluster.start_node("n3")
        cluster.file = common
        wait_for("a dispute", 30, lambda: "DISPUTED" in dunlin("settings", common).stdout, every=0.3)

    @covers("setting.settle partition.split partition.merge node.drain node.resume node.remove")
    def test_orders_with_a_plan(self):
        def duty():
            return next(one["state"] for one in self.admin("/layout")["members"] if one["name"] == "n4") == "serving"

        def partitions():
            return not self.admin("/layout")["handover"] and len(self.cluster.status()["partitions"])
        self.sign_in()
        self.visit("settings")
        self.do("setting.settle", "audit.requests", lambda: any(one["is_disputed"] for one in self.admin("/v1/settings")["settings"]), False)
        self.visit("partitions")
        self.do("partition.split", "partition 1", partitions, 3)
        self.do("partition.merge", "partition 2", partitions, 2, '//tr[td[1]="2"]')
        self.visit("nodes?node=n4")
        for form, serves in ("node.drain", False), ("node.resume", True), ("node.remove", False):
            # A plan is outdated by each move that ends.
            page.until("the moves end", lambda: not any(self.admin("/layout")[one] for one in ("sets_to_move", "partitions_to_move")), 90)
            self.do(form, "n4", duty, serves)
