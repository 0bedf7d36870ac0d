"""A flipped byte in the files of a real member, as etcd's clients see it: found within a minute, named, healed."""

import struct
import time

import pytest
from crc32c import crc32c
from etcd3 import etcdrpc as rpc

from cluster import Cluster, get_json, until

RIGHT, WRONG = b"balance=1000", b"balance=9000"


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path, "quorate", "--snapshot-count=100") as started:
        client = started.leader().client()
        client.put("account", RIGHT)
        for number in range(120):
            client.put(f"key-{number}", "value")
        yield started


def newest_snapshot(member):
    return until("snapshot", lambda: max(member.data.glob("snapshots/*.snap")))


def forge(path):
    """Changes the value in a snapshot of one block, and makes every checksum right (docs/format/snapshot.md)."""
    old = path.read_bytes()
    new = bytearray(old.replace(RIGHT, WRONG))

    def mend(at, start, end):
        # A CRC is affine, so whatever it is seeded with cancels out.
        change = crc32c(old[start:end]) ^ crc32c(bytes(new[start:end]))
        struct.pack_into("<I", new, at, struct.unpack_from("<I", old, at)[0] ^ change)

    block, footer = struct.unpack_from("<I", old, 12)[0], len(old) - 32
    mend(footer - 8, block + 4, footer - 8)
    mend(footer - 4, block, footer - 4)
    mend(footer + 24, footer - 4, footer)
    mend(footer + 28, footer, footer + 28)
    path.write_bytes(new)


def test_wrong_value_under_right_checksums(cluster):
    victim, other = cluster.followers()
    member_id, client = int(get_json(f"{victim.url}/status")["memberId"], 16), other.client()
    snapshot = newest_snapshot(victim)
    victim.kill()
    forge(snapshot)

    victim.start()
    begun = time.monotonic()

    alarms = until("alarm", lambda: list(client.list_alarms()), limit=60)
    named = time.monotonic() - begun
    assert [(alarm.alarm_type, alarm.member_id) for alarm in alarms] == [(rpc.CORRUPT, member_id)]
    until("end of the alarm", lambda: not list(client.list_alarms()) and victim.is_healthy())
    print(f"\n  named {named:.1f} s after its start, healed after {time.monotonic() - begun:.1f} s")
    assert victim.client().get("account")[0] == RIGHT


@pytest.mark.parametrize("kind", ["snapshot", "log"])
def test_flipped_byte_in_a_file_of_a_running_member(cluster, kind):
    victim = cluster.followers()[0]
    snapshot = newest_snapshot(victim)
    path = snapshot if kind == "snapshot" else min(victim.data.glob("wal/*.wal"))

    with path.open("r+b") as file:
        file.seek(file.read().index(RIGHT))
        file.write(WRONG)
    begun = time.monotonic()

    damaged = until("word of damage", lambda: get_json(f"{victim.url}/status")["damaged"], limit=60)
    print(f"\n  named after {time.monotonic() - begun:.1f} s")
    assert path.name in damaged["latest"]
    until("new snapshot", lambda: newest_snapshot(victim) > snapshot)
    victim.kill()
    victim.start()
    until("health", victim.is_healthy)
    assert victim.client().get("account")[0] == RIGHT
