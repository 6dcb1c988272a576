"""Writes to a Ceph pool and samples its placement groups, until it is killed.

Usage: ceph-client.py POOL. It prints one JSON object per write and per sample.
"""
import itertools
import json
import os
import sys
import threading
import time

import rados  # type: ignore

WRITE_INTERVAL_SECONDS = 0.05
SAMPLE_INTERVAL_SECONDS = 0.5
OBJECT_COUNT = 2000
OBJECT_BYTES = 16384


def report(**fields: object) -> None:
    # A single system call, so that the lines of the two threads do not mix.
    os.write(1, (json.dumps(fields) + "\n").encode())


def write_objects(cluster: rados.Rados, pool: str) -> None:
    context = cluster.open_ioctx(pool)
    for number in itertools.cycle(range(OBJECT_COUNT)):
        started = time.monotonic()
        context.write_full(str(number), os.urandom(OBJECT_BYTES))
        report(writeSeconds=time.monotonic() - started)
        time.sleep(WRITE_INTERVAL_SECONDS)


def sample_states(cluster: rados.Rados, pool: str) -> None:
    command = {"prefix": "pg ls-by-pool", "poolstr": pool, "format": "json"}
    while True:
        status, output, _ = cluster.mgr_command(json.dumps(command), b"")
        if status == 0:
            groups = json.loads(output).get("pg_stats", [])
            report(states={group["pgid"]: group["state"] for group in groups})
        time.sleep(SAMPLE_INTERVAL_SECONDS)


def main() -> None:
    cluster = rados.Rados(conffile=os.environ["CEPH_CONF"])
    cluster.connect()
    arguments = (cluster, sys.argv[1])
    threading.Thread(target=sample_states, args=arguments, daemon=True).start()
    write_objects(*arguments)


if __name__ == "__main__":
    main()
