"""`tools/bench scale`: what each node of a simulated cluster sends, at 10, 100 and 1,000 nodes (docs/performance.md)."""
import json
import math
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .common import BUILD, figure, show

PROGRAM = Path(BUILD, "apps/scale/dunlin-scale")
SIZES = (10, 100, 1000)


def costs(nodes: int) -> dict[str, float]:
    """The traffic at rest is subtracted from that of the writes."""
    said = json.loads(subprocess.check_output([PROGRAM, "--nodes", str(nodes)]))
    rest, writes, rack = said["rest"], said["writes"], said["rack"]
    found = {"links of a node at rest": rest["links"], "seconds until a rack's failure is known": rack["noticed_s"]}
    for unit in "messages", "bytes":
        found[f"{unit} a second of a node at rest"] = rest["mean"][unit]
        found[f"{unit} a second of the busiest node at rest"] = rest["busiest"][unit]
        found[f"{unit} of a node for each write"] = (writes["mean"][unit] - rest["mean"][unit]) * said["seconds"] / writes["writes"]
        found[f"{unit} a second of a node after a rack fails"] = rack["mean"][unit]
    return found


def measure(sizes: tuple[int, ...]) -> Iterator[dict]:
    least = costs(sizes[0])
    for nodes in sizes:
        allowed = math.log(nodes) / math.log(sizes[0])
        for name, value in (least if nodes == sizes[0] else costs(nodes)).items():
            most = allowed * least[name]
            yield figure(f"{nodes} nodes: {name}", value, "", f"<= {most:.4g}", value <= most)


def run(_seconds: int, quick: bool = False) -> list[dict]:
    figures = []
    for one in measure(SIZES[:2] if quick else SIZES):
        show(one)
        figures.append(one)
    return figures
