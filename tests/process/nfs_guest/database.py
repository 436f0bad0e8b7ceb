"""Adds rows to a shared SQLite database until the test says stop, and prints the longest statement's seconds.

Each guest also holds one lock for the whole run, and checks that it cannot take the other guest's."""
import fcntl
import os
import sqlite3
import time

longest = 0


def run(statement, *values):
    """Repeats a statement while the other guest has the lock. Any other error ends the guest."""
    global longest
    while True:
        began = time.monotonic()
        try:
            return database.execute(statement, values).fetchone()
        except sqlite3.OperationalError as error:
            if error.sqlite_errorcode != sqlite3.SQLITE_BUSY:
                raise
        finally:
            longest = max(longest, time.monotonic() - began)


def take(byte):
    try:
        fcntl.lockf(held, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, byte)
        return True
    except BlockingIOError:
        return False


held = os.open("held", os.O_RDWR | os.O_CREAT)
me = 0 if take(0) else 1
assert take(me)
database = sqlite3.connect("shared.db", timeout=0, isolation_level=None)
run("create table if not exists turns (turn, filling)")
with open(f"/share/commits-{me}", "wb", buffering=0) as commits:
    while not os.path.exists("/share/stop"):
        run("begin immediate")
        run("insert into turns values (?, randomblob(30000))", run("select count(*) from turns")[0] + 1)
        run("commit")
        commits.write(b"+")
        if os.path.exists(f"/share/commits-{1 - me}") and take(1 - me):
            assert os.path.exists("/share/stop"), "the other guest has lost its lock"
        time.sleep(0.05)  # SQLite's locks are not fair, so the other guest needs a gap
assert run("pragma integrity_check") == ("ok",)
os.pwrite(held, b"+", me)
os.fsync(held)  # Linux fails this if the lock was lost
print(longest)
