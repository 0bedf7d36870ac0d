"""A flipped byte in the files of a real member, as etcd's clients see it: found by the next scrub, named, healed."""

import struct
import time

import pytest
from crc32c import crc32c
from etcd3 import etcdrpc as rpc

from cluster import Cluster, get_json, until

RIGHT, WRONG = b"balance=1000", b"balance=9000"


def sealed(text):
    """The text followed by its CRC-32C. All such values of one length have the same CRC-32C."""
    return text + struct.pack("<I", crc32c(text))


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path, "quorate", "--snapshot-count=100", "--scrub-interval=10s") as started:
        client = started.leader().client()
        client.put("account", sealed(RIGHT))
        for number in range(120):
            client.put(f"key-{number}", "value")
        yield started


def newest_snapshot(member):
    return until("snapshot", lambda: max(member.data.glob("snapshots/*.snap")))


def segment_with(member, content):
    return until("segment", lambda: max(p for p in member.data.glob("snapshots/*.seg") if content in p.read_bytes()))


def flip(path, offset):
    with path.open("r+b") as file:
        old = file.read()[offset]
        file.seek(offset % file.tell())
        file.write(bytes([old ^ 1]))


def read_account(member):
    return member.client().get("account")[0]


def test_wrong_value_under_right_checksums(cluster):
    victim, other = cluster.followers()
    member_id, client = int(get_json(f"{victim.url}/status")["memberId"], 16), other.client()
    newest_snapshot(victim)
    victim.kill()
    segment = segment_with(victim, RIGHT)
    segment.write_bytes(segment.read_bytes().replace(sealed(RIGHT), sealed(WRONG)))

    victim.start()
    begun = time.monotonic()

    alarms = until("alarm", lambda: list(client.list_alarms()), limit=60)
    named = time.monotonic() - begun
    assert [(alarm.alarm_type, alarm.member_id) for alarm in alarms] == [(rpc.CORRUPT, member_id)]
    until("end of the alarm", lambda: not list(client.list_alarms()) and victim.is_healthy())
    print(f"\n  named {named:.1f} s after its start, healed after {time.monotonic() - begun:.1f} s")
    assert read_account(victim) == sealed(RIGHT)


def test_damaged_value_is_never_served_and_is_repaired_from_peers(cluster):
    victim = cluster.followers()[0]
    segment = segment_with(victim, RIGHT)

    flip(segment, segment.read_bytes().index(RIGHT))

    # The value may still be in memory. Reads fail from when the damage is found until it is repaired.
    served = set()

    def is_repaired():
        log = victim.log.read_text()
        served.add(read_account(victim))
        return f"{segment.name} is damaged" in log and "Recovered 1 damaged value" in log

    until("repair", is_repaired)
    assert served == {sealed(RIGHT)}
    assert segment_with(victim, sealed(RIGHT)) != segment
    until("health without an alarm", lambda: not list(victim.client().list_alarms()) and victim.is_healthy())


@pytest.mark.parametrize("kind", ["root", "index", "log"])
def test_flipped_byte_in_a_file_of_a_running_member(cluster, kind):
    victim = cluster.followers()[0]
    newest_snapshot(victim)
    if kind == "log":
        path = min(victim.data.glob("wal/*.wal"))
        flip(path, path.read_bytes().index(RIGHT))
    else:
        path = newest_snapshot(victim) if kind == "root" else segment_with(victim, RIGHT)
        flip(path, -100 if kind == "root" else -1)
    begun, before = time.monotonic(), newest_snapshot(victim)

    damaged = until("word of damage", lambda: get_json(f"{victim.url}/status")["damaged"], limit=60)
    print(f"\n  named after {time.monotonic() - begun:.1f} s")
    assert path.name in damaged["latest"]
    until("new snapshot", lambda: newest_snapshot(victim) > before)
    victim.kill()
    victim.start()
    until("health", victim.is_healthy)
    assert read_account(victim) == sealed(RIGHT)
