"""Takes the forms for file buckets through form_checks.py."""
from tests.process.console.fixtures import card, place, row, row_with
from tests.process.console.form_checks import SignedIn, covers


class FileForms(SignedIn):
    @covers("file_bucket.create file_encryption.edit export.add export.edit export.remove uploads.edit file_class.edit tuning.apply")
    def test_a_file_bucket(self):
        order = self.file_bucket("media", clients=["10.1.0.0/16"], read_only=True, trust_root=True, security=["sys"])
        self.admin("/v1/kms", action="CREATE", key_name="films")
        order("ENCRYPT", encryption="aws:kms", kms_key="films")
        order("SET_UPLOADS", files={"uploads": {"owner": {"uid": 15, "gid": 16}, "file_mode": 0o600, "directory_mode": 0o700}})
        order("SET_CLASS", class_name="one")

        def now():
            return order("DESCRIBE")["buckets"][0]

        def rules():
            return [(one["clients"], one["read_only"], one["trust_root"]) for one in (now()["files"], *now()["files"]["rules"])]
        self.visit("files", self.file_bucket)
        self.add("file_bucket.create", "file bucket", {"bucket": "media", "clients": "10.0.0.0/8"}, {"bucket": "tree", "clients": "10.0.0.0/8"},
                 lambda: ["tree" in self.buckets(), rules()], [True, rules()])
        self.edit("file_encryption.edit", "media", {"algorithm": "aws:kms", "key": "films"}, {"algorithm": "AES256"}, lambda: now()["encryption"],
                  "AES256", lambda: order("ENCRYPT", encryption="aws:kms", kms_key="default"), row("media"))
        self.visit("files?bucket=media")
        shown = {"clients": "10.1.0.0/16", "access": "read", "users": "none", "security": "sys", "tls": "", "groups": "", "ports": ""}
        first, second = (["10.1.0.0/16"], False, False), (["10.2.0.0/16"], False, False)
        self.edit("export.edit", "10.1.0.0/16", shown, {"access": "write"}, rules, [first],
                  lambda: order("EXPORT", files={"clients": ["10.1.0.0/16"], "read_only": True}))
        self.add("export.add", "media", {"clients": "10.1.0.0/16", "access": "read"}, {"clients": "10.2.0.0/16"}, rules, [first, second])
        self.do("export.remove", "10.1.0.0/16", rules, [second], row_with("10.1.0.0/16"))
        self.edit("uploads.edit", "media", {"like": "", "owner": "15:16", "file": "0600", "directory": "0700"}, {"owner": "25:26"},
                  lambda: [now()["files"]["uploads"][one] for one in ("owner", "file_mode")], [{"uid": 25, "gid": 26}, 0o640],
                  lambda: order("SET_UPLOADS", files={"uploads": {"file_mode": 0o640}}))
        self.edit("file_class.edit", "media", {"chosen": "one"}, {"chosen": "three"}, lambda: now()["class_name"], "three",
                  lambda: order("SET_CLASS", class_name="two"))
        self.visit("files?bucket=media&show=Tuning")
        self.open_form("tuning.apply", "actions", "media", "")
        self.assertIn("nothing to apply", self.finish({}, now, now(), 0))

    @covers("directory_quota.add directory_quota.edit directory_quota.remove snapshot.create snapshot.delete snapshot.open "
            "schedule.add schedule.edit schedule.remove")
    def test_quotas_and_snapshots(self):
        order = self.file_bucket("home")

        def limit(directory, size=5 << 20):
            self.s3.put_object(Bucket="home", Key=f"{directory}/file")
            order("SET_QUOTA", directory=directory, limits={"bytes": size, "objects": 9})

        def quotas():
            return {one["directory"].strip("/"): one["limits"]["bytes"] for one in order("QUOTAS")["quotas"] if "aa" not in one["directory"]}

        def schedule(name, keep=7):
            order("SCHEDULE_SNAPSHOTS", schedule={"name": name, "every_s": 3 * 86400, "keep": keep})

        def schedules():
            return {one["name"]: one["keep"] for one in order("LIST_SNAPSHOTS")["schedules"] if "aa" not in one["name"]}

        def snapshots():
            return [one["name"] for one in order("LIST_SNAPSHOTS")["snapshots"] if not one["schedule"] and "aa" not in one["name"]]
        limit("work")
        self.s3.put_object(Bucket="home", Key="play/file")
        self.visit("files?bucket=home&show=Quotas", limit)
        self.edit("directory_quota.edit", "work", {"size": "5 MiB", "objects": "9"}, {"size": "7 MiB"}, quotas, {"work": 7 << 20},
                  lambda: limit("work", 6 << 20), row_with("work"))
        self.add("directory_quota.add", "home", {"directory": "/work/", "size": "1 MiB"}, {"directory": "play", "size": "1 MiB"}, quotas,
                 {"work": 7 << 20, "play": 1 << 20})
        self.do("directory_quota.remove", "work", quotas, {"play": 1 << 20}, row_with("work"))
        order("CREATE_SNAPSHOT", snapshot="monday")
        self.visit("files?bucket=home&show=Snapshots", lambda name: order("CREATE_SNAPSHOT", snapshot=name))
        self.add("snapshot.create", "home", {"name": "monday"}, {"name": "friday"}, snapshots, ["monday", "friday"])
        self.do("snapshot.delete", "monday", snapshots, ["friday"], row_with("monday"))
        schedule("rare")
        self.visit("files?bucket=home&show=Snapshots", schedule)
        line = card("Schedules") + row_with("rare")
        self.edit("schedule.edit", "rare", {"every": "3", "unit": "day", "keep": "7"}, {"keep": "9"}, schedules, {"rare": 9},
                  lambda: schedule("rare", 8), line)
        self.add("schedule.add", "home", {"name": "rare", "keep": "1"}, {"name": "hourly", "keep": "2"}, schedules, {"rare": 9, "hourly": 2})
        self.do("schedule.remove", "rare", schedules, {"hourly": 2}, line)
        self.visit(place(bucket="home", prefix="play/"))
        self.go_on("snapshot.open", "This is a snapshot", snapshot="friday")
