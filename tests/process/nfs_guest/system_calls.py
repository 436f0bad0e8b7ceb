"""Makes the same random system calls, as three users, in the mounted bucket and in a tmpfs. Errors and attributes must agree."""
import os
import random
import stat

SEED, CALLS = int(os.environ.get("DUNLIN_SEED", 1)), 1500
PLACES = "/mnt/tree", "/run/tree"


def write(path, flags, mode, offset):
    file = os.open(path, os.O_RDWR | os.O_NOFOLLOW | flags, mode)
    try:
        os.pwrite(file, b"text", offset)
        return os.pread(file, 9000, 0)
    finally:
        os.close(file)


def set_times(path, time):
    os.utime(path, ns=(time, -time), follow_symlinks=False)
    return os.lstat(path).st_atime_ns, os.lstat(path).st_mtime_ns


def attributes(path):
    seen = os.lstat(path)
    return oct(seen.st_mode), seen.st_uid, seen.st_gid, seen.st_nlink, seen.st_rdev, stat.S_ISDIR(seen.st_mode) or seen.st_size


def outcome(call, *arguments):
    try:
        return call(*arguments)
    except OSError as error:
        return error.strerror


def as_user(user, place, call, paths):
    os.chdir(place)
    os.setegid(user)
    os.seteuid(user)
    result = outcome(*call)
    os.seteuid(0)
    return result, [outcome(attributes, path) for path in paths]


def draw(pick):
    one, other = paths = ["/".join(pick("abc") for _ in range(pick((1, 1, 2, 2, 3)))) for _ in range(2)]
    mode = pick((0o777, 0o777, 0o755, 0o770, 0o600, 0o444, 0o1777, 0o2777, 0o4777))
    return paths, pick([
        (os.mkdir, one, mode), (os.mkdir, one, 0o777), (os.rmdir, one), (os.unlink, one), (os.rename, one, other), (os.link, one, other),
        (os.symlink, "nowhere", one), (os.readlink, one), (os.chmod, one, mode), (os.truncate, one, pick((1, 5000))),
        (os.mknod, one, mode | pick((stat.S_IFIFO, stat.S_IFSOCK, stat.S_IFCHR)), os.makedev(240, 7)),
        (os.lchown, one, pick((-1, 1000, 2000)), pick((1000, 3000))), (set_times, one, 1_234_567_890_123_456_789), (os.utime, one),
        (write, one, os.O_CREAT | pick((0, os.O_EXCL, os.O_TRUNC)), mode, pick((0, 4094))), (lambda: sorted(os.listdir(one)),)])


with open("/proc/sys/fs/protected_hardlinks", "w") as setting:
    setting.write("1")
os.umask(0)
os.setgroups([3000])
for place in PLACES:
    os.mkdir(place)
pick = random.Random(SEED).choice
for number in range(CALLS):
    user, (paths, call) = pick((0, 1000, 1000, 2000)), draw(pick)
    ours, local = (as_user(user, place, call, paths) for place in PLACES)
    assert ours == local, f"seed {SEED}, call {number}: {call} as {user} gave {ours} instead of {local}"
print("no differences")
