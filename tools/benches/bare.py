"""The steps of a large PUT that no implementation can leave out, each done alone by a library or the kernel: what they cost bounds
the rate of a store that keeps Dunlin's promises on this machine."""
import hashlib
import os
import socket
import subprocess
import tempfile
import threading
import time

PIECE_BYTES = 1 << 20
TLS_RECORD_BYTES = 16 << 10
COPIES = 3
REPEATS = 16


def processor_seconds_of(step):
    began = time.process_time()
    for _ in range(REPEATS):
        step()
    return (time.process_time() - began) / REPEATS


def over_loopback(payload):
    with socket.create_server(("127.0.0.1", 0)) as door, socket.create_connection(door.getsockname()) as out, door.accept()[0] as into:
        room = bytearray(PIECE_BYTES)

        def send_and_receive():
            sender = threading.Thread(target=out.sendall, args=(payload,))
            sender.start()
            left = len(payload)
            while left:
                left -= into.recv_into(room)
            sender.join()
        return processor_seconds_of(send_and_receive)


def onto_disk(payload):
    with tempfile.TemporaryFile(buffering=0) as file:
        def write_and_sync():
            for at in range(0, len(payload), PIECE_BYTES):
                file.write(memoryview(payload)[at:at + PIECE_BYTES])
                os.fdatasync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return processor_seconds_of(write_and_sync)


def through_cipher(size):
    said = subprocess.run(["openssl", "speed", "-mr", "-seconds", "1", "-bytes", str(TLS_RECORD_BYTES), "-evp", "aes-128-gcm"],
                          capture_output=True, text=True, check=True).stdout
    return size / float(next(line for line in said.splitlines() if line.startswith("+F:")).rpartition(":")[2])


def put_steps(size):
    """Step -> seconds of the processor. The entrance keeps one copy itself and sends the others."""
    payload = b"x" * size
    return {"MD5": processor_seconds_of(lambda: hashlib.md5(payload)),
            "SHA-256": processor_seconds_of(lambda: hashlib.sha256(payload)),
            "sockets": COPIES * over_loopback(payload),
            "AES-GCM": 2 * (COPIES - 1) * through_cipher(size),
            "synced writes": COPIES * onto_disk(payload)}
