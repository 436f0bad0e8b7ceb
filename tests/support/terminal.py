"""A program in a pseudo-terminal, as a person has it."""
import fcntl
import os
import pty
import select
import struct
import subprocess
import termios
import time


class Terminal:
    def __init__(self, words, env):
        self.ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))
        self.process = subprocess.Popen(words, stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True,
                                        env={**os.environ, "TERM": "xterm", **env},
                                        preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(theirs)
        self.unread = b""

    def type(self, keys):
        os.write(self.ours, keys.encode())

    def expect(self, text, seconds=60):
        """What was shown up to and with this text."""
        deadline, wanted = time.monotonic() + seconds, text.encode()
        while wanted not in self.unread:
            try:
                ready = select.select([self.ours], [], [], max(0, deadline - time.monotonic()))[0]
                more = os.read(self.ours, 65536) if ready else b""
            except OSError:
                more = b""
            if not more:
                raise AssertionError(f"{text!r} is not shown; shown is {self.unread[-3000:]!r}")
            self.unread += more
        shown, _, self.unread = self.unread.partition(wanted)
        return (shown + wanted).decode(errors="replace")

    def hang_up(self):
        if self.ours is not None:
            os.close(self.ours)
        self.ours = None

    def close(self):
        self.hang_up()
        try:
            self.process.wait(30)
        finally:
            self.process.kill()
