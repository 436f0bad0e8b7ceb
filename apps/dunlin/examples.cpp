// The examples in the help. A test parses each of them.
#include "apps/dunlin/help.hpp"

#include <CLI/CLI.hpp>

#include <array>
#include <string_view>

namespace dunlin::commands {

static constexpr auto help_examples = std::to_array<std::string_view>({
    "up cluster.toml --detach",
    "down cluster.toml",
    "serve /srv/dunlin --listen 0.0.0.0",
    "status cluster.toml --json",
    "env cluster.toml",
    "check cluster.toml --node n1",
    "init cluster.toml",
    "node cluster.toml n1",
    "node drain cluster.toml n4",
    "ready /srv/dunlin",
    "version",
    "console cluster.toml",
    "bucket create cluster.toml photos",
    "bucket create cluster.toml home --files --clients 10.0.0.0/24",
    "bucket du cluster.toml photos --depth 2",
    "bucket empty cluster.toml photos --prefix drafts/",
    "bucket rewind cluster.toml photos --to 2h --plan",
    "user create cluster.toml alice",
    "key create cluster.toml alice",
    "grant add cluster.toml alice photos",
    "watch cluster.toml photos",
    "region invite east.toml us-west-2",
    "members set cluster.toml n2 maintenance",
    "register cluster.toml web web-1 10.0.0.7:8080",
    "proxy --endpoint https://s3.example.org --socket /run/dunlin/proxy.sock",
    "get photos/cat.jpg cat.jpg --proxy /run/dunlin/proxy.sock",
    "put cat.jpg photos/cat.jpg --proxy /run/dunlin/proxy.sock",
    "ls photos/2027/ --proxy /run/dunlin/proxy.sock",
    "apply cluster.toml --plan",
    "grow /srv/dunlin --copies 3",
    "moves cluster.toml --watch",
    "jobs cluster.toml",
    "disks cluster.toml --watch",
    "disks replace /srv/dunlin /mnt/disk2",
    "partition split cluster.toml --at photos/2027",
    "backup create cluster.toml /mnt/backups --key-file backup.key",
    "backup prune /mnt/backups --keep 14 --plan",
    "backup status cluster.toml",
    "restore cluster.toml /mnt/backups --bucket photos --as photos-restored",
    "import cluster.toml https://minio.example.org:9000 --bucket photos --plan",
    "restart cluster.toml --with 'ssh $DUNLIN_NODE systemctl restart dunlin@$DUNLIN_NODE'",
    "upgrade cluster.toml --check",
    "settings set cluster.toml audit.requests=writes",
    "renew certificates cluster.toml",
    "sealing status cluster.toml",
    "admin quota set cluster.toml photos --bytes 500GiB",
    "operator add cluster.toml alice --rights read",
    "cache set cluster.toml bucket mode=bounded",
    "coherence cluster.toml",
    "balance cluster.toml --watch",
    "audit cluster.toml --bucket payroll --denied",
    "events test cluster.toml thumbnails",
    "pool list cluster.toml",
    "tenant create cluster.toml acme",
    "usage cluster.toml --tenant acme --from 2027-01-01 --to 2027-01-31 --csv",
    "kms create cluster.toml payroll",
    "snapshot create cluster.toml home before-cleanup --keep-for 7d",
    "class add cluster.toml coded --code 4+2",
    "store add cluster.toml cold https://s3.example.org/archive/dunlin",
    "policy set cluster.toml photos --class coded --wait",
    "standby add west.toml photos us-east-1",
    "replication cluster.toml",
    "damage cluster.toml photos",
    "scrub cluster.toml photos --detach",
    "explain cluster.toml GET s3://photos/cat.jpg",
    "claim cluster.toml",
    "clock show cluster.toml",
    "recover cluster.toml --plan",
    "shell cluster.toml --seed 1",
    "run cluster.toml leader_dies.lua --seeds 20",
    "faults cluster.toml --cache-update-loss 5%",
    "kubernetes found store",
});

void add_examples(CLI::App& app) {
  for (auto* command : app.get_subcommands({})) {
    std::string text = "Examples:\n";
    for (const auto one : help_examples)
      if (one.substr(0, one.find(' ')) == command->get_name())
        text.append("  dunlin ").append(one).append("\n");
    command->footer(text + "\n" + command->get_footer());
  }
}

}  // namespace dunlin::commands
