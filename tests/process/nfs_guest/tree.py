"""Builds a tree of 2,000 files, and renames files and directories in it. It prints all paths."""
import os
import random

draw = random.Random(1)
parents, homes = {}, {}


def path(directory):
    return "" if directory is None else f"{path(parents[directory])}d{directory}/"


def rename_something():
    name, to = draw.randrange(len(homes)), draw.randrange(40)
    os.rename(f"{path(homes[name])}f{name}", f"{path(to)}f{name}")
    homes[name] = to
    moved, to = draw.randrange(1, 40), draw.choice([None, to])
    if name % 4 == 0 and not path(to).startswith(path(moved)):
        os.rename(path(moved), f"{path(to)}d{moved}")
        parents[moved] = to


for directory in range(40):
    parents[directory] = None
    os.mkdir(path(directory))
for number in range(2000):
    homes[number] = draw.choice([0, draw.randrange(40)])
    file = os.open(f"{path(homes[number])}f{number}", os.O_WRONLY | os.O_CREAT | os.O_EXCL)
    if number % 10 == 0:
        os.write(file, b"f%d" % number)
    os.close(file)
    if number % 10 == 0:
        rename_something()
    if number % 400 == 399:
        open(f"/share/made-{number + 1}", "w").close()
while not os.path.exists("/share/stop"):
    rename_something()

expected = sorted([*map(path, parents), *(f"{path(home)}f{name}" for name, home in homes.items())])
found = [os.path.join(at, name)[2:] for at, directories, names in os.walk(".") for name in names + [one + "/" for one in directories]]
assert sorted(found) == expected, set(found) ^ set(expected)
print("\n".join(expected))
