#!/usr/bin/python3
"""feed_cache.py AMQP_URL: prints the object of each line BUCKET/KEY, from a cache that a feed keeps coherent (docs/events.md)."""
import json
import os
import sys
import time
import urllib.parse
from collections.abc import Callable

import boto3
import pika

STALENESS_MAX_MS, HOLE_GRACE_MS = 3000, 1000


class FeedCache:
    """One thread reads and takes messages, so no update can overtake a read."""

    def __init__(self, broker: str, read: Callable[[str, str], bytes]) -> None:
        self.read, self.proven_ms = read, 0
        self.entries: dict[tuple[str, str], bytes] = {}
        self.heard: dict[int, list[list[int]]] = {}  # the runs of ordinals of each partition; the first begins at 0
        self.news: dict = {}  # the oldest that are not proven yet
        self.connection = pika.BlockingConnection(pika.URLParameters(broker))
        channel = self.connection.channel()
        queue = channel.queue_declare("", exclusive=True).method.queue
        channel.queue_bind(queue, "amq.topic", "dunlin.cache.object")
        channel.basic_consume(queue, lambda *message: self.take(json.loads(message[-1])), auto_ack=True)

    def get(self, bucket: str, key: str) -> bytes:
        self.connection.process_data_events()
        if (bucket, key) not in self.entries or time.time() * 1000 - self.proven_ms > STALENESS_MAX_MS:
            self.entries[bucket, key] = self.read(bucket, key)
        return self.entries[bucket, key]

    def take(self, message: dict) -> None:
        for update in message.get("updates", []):
            if update.get("whole"):
                self.entries.clear()
            else:
                self.entries.pop((update["bucket"], urllib.parse.unquote_plus(update["key"])), None)
        if runs := self.heard.get(message.get("partition", -1)):
            runs[:] = sorted(runs + message["covered"])
            while len(runs) > 1 and runs[1][0] <= runs[0][1] + 1:
                runs[0][1] = max(runs[0][1], runs.pop(1)[1])
        if message.get("as_of_ms", 0) > self.proven_ms:
            self.news = self.news or message
            everything = {one["partition"]: [[0, one["last"]]] for one in message["partitions"]}
            if everything.keys() != self.heard.keys() or message["as_of_ms"] - self.news["as_of_ms"] > HOLE_GRACE_MS:
                self.entries, self.heard, self.news = {}, everything, message  # updates may have been lost
        if self.news and all(self.heard[one["partition"]][0][1] >= one["last"] for one in self.news["partitions"]):
            self.proven_ms, self.news = self.news["as_of_ms"], {}


if __name__ == "__main__":
    s3 = boto3.client("s3", endpoint_url=os.environ["AWS_ENDPOINT_URL"])
    cache = FeedCache(sys.argv[1], lambda bucket, key: s3.get_object(Bucket=bucket, Key=key)["Body"].read())
    for line in sys.stdin:
        print(cache.get(*line.strip().split("/", 1)), flush=True)
