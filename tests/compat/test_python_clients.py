"""python3-etcd3 (gRPC), python3-etcd3gw (JSON) and tooz over each of them."""

import io
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import etcd3gw
import pytest
from tooz import coordination

from cluster import PATIENCE, until

CLIENTS, ROUNDS, LOCK_SECONDS = 20, 5, 20

# Debian's tooz passes api_path to this factory, which in Debian's etcd3gw does not pass it on yet.
etcd3gw.client = etcd3gw.Etcd3Client


def gateway(member):
    return etcd3gw.client("127.0.0.1", member.port, api_path="/v3/")


def coordinator(scheme, member, name):
    started = coordination.get_coordinator(
        f"{scheme}://{member.address}?api_version=v3&lock_timeout={LOCK_SECONDS}", name)
    started.start()
    return started


def assert_lives_while_renewed(lease, is_there):
    """For a lease of five seconds."""
    for _ in range(16):
        lease.refresh()
        time.sleep(0.5)
    assert is_there()
    until("end of the lease", lambda: not is_there())


def test_etcd3_keys_transactions_and_leases(cluster):
    client = cluster.followers()[0].client()
    op = client.transactions

    client.put("k/a", "1")
    assert client.put("k/a", "2", prev_kv=True).prev_kv.value == b"1"
    assert client.put_if_not_exists("k/b", "3") and not client.put_if_not_exists("k/b", "4")
    assert client.replace("k/b", "3", "5") and not client.replace("k/b", "3", "6")
    assert [value for value, _ in client.get_prefix("k/", sort_order="descend")] == [b"5", b"2"]
    succeeded, answers = client.transaction(
        [op.version("k/a") > 2], [op.delete("k/a")], [op.txn([], [op.put("k/c", "7")], []), op.get("k/c")])
    assert (succeeded, answers[1][0][0]) == (False, b"7")
    assert client.delete_prefix("k/").deleted == 3

    lease = client.lease(5)
    client.put("held", "x", lease)
    assert (lease.granted_ttl, list(lease.keys)) == (5, [b"held"])
    assert_lives_while_renewed(lease, lambda: client.get("held")[0] == b"x")


def test_etcd3_members_and_maintenance(cluster):
    client = cluster.followers()[0].client()

    assert sorted(member.name for member in client.members) == [member.name for member in cluster.members]
    client.compact(client.put("k", "v").header.revision, physical=True)
    client.defragment()
    client.snapshot(snapshot := io.BytesIO())
    assert snapshot.tell() % 512 == 32
    client.create_alarm()
    with pytest.raises(Exception, match="database space exceeded"):
        client.put("k", "refused")
    assert len(client.disarm_alarm()) == 1 and not list(client.list_alarms())
    client.put("k", "taken")


def test_etcd3gw_keys_transactions_and_leases(cluster):
    client = gateway(cluster.followers()[0])

    assert len(client.members()) == 3 and "leader" in client.status()
    client.put("k/a", "1")
    assert client.create("k/b", "3") and not client.create("k/b", "4")
    assert client.replace("k/b", "3", "5") and not client.replace("k/b", "3", "6")
    assert [value for value, _ in client.get_prefix("k/", sort_order="descend")] == [b"5", b"1"]
    assert client.delete_prefix("k/") and not client.delete("k/a")

    lease = client.lease(5)
    client.put("held", "x", lease)
    assert lease.keys() == [b"held"] and 0 <= lease.ttl() <= 5
    assert_lives_while_renewed(lease, lambda: client.get("held") == [b"x"])
    assert lease.refresh() == -1


@pytest.mark.parametrize("scheme", ["etcd3", "etcd3+http"])
def test_tooz_groups(cluster, scheme):
    one, other = (coordinator(scheme, member, member.name.encode()) for member in cluster.members[:2])

    one.create_group(b"group").get()
    one.join_group(b"group", b"able").get()
    other.join_group(b"group").get()
    other.heartbeat()
    assert len(other.get_members(b"group").get()) == 2
    assert other.get_member_capabilities(b"group", cluster.members[0].name.encode()).get() == b"able"
    one.stop()
    assert other.get_members(b"group").get() == {cluster.members[1].name.encode()}
    other.stop()


class Etcd3:
    def __init__(self, member):
        self.client = member.client()
        self.lock = self.client.lock("turn", LOCK_SECONDS)

    def try_lock(self):
        # Its own waiting fails with the tenacity that Debian has, at any server.
        return self.lock.acquire(timeout=0)

    def get(self, key):
        return self.client.get(key)[0]

    @staticmethod
    def value_of(event):
        return event.value


class Etcd3gw:
    def __init__(self, member):
        self.client = gateway(member)
        self.lock = self.client.lock("turn", LOCK_SECONDS)

    def try_lock(self):
        return self.lock.acquire()

    def get(self, key):
        return self.client.get(key)[0]

    @staticmethod
    def value_of(event):
        return event["kv"]["value"]


class Tooz(Etcd3gw):
    def __init__(self, member):
        driver = coordinator("etcd3+http", member, b"worker")
        self.client, self.lock = driver.client, driver.get_lock(b"turn")

    def try_lock(self):
        return self.lock.acquire(blocking=False)


@pytest.mark.parametrize("library", [Etcd3, Etcd3gw, Tooz])
def test_twenty_clients_take_turns_while_the_leader_is_killed(cluster, library):
    """Each reads a sum and raises it under a lock, so two holders at once would lose a round; each watches it too."""
    # These libraries know one address each, so they are given the members that stay.
    doomed = cluster.leader()
    staying = [member for member in cluster.members if member is not doomed]
    workers = [library(staying[number % 2]) for number in range(CLIENTS)]
    judge = staying[0].client()
    first = judge.put("sum", "0").header.revision + 1
    wanted = [str(number + 1).encode() for number in range(CLIENTS * ROUNDS)]

    def work(worker):
        events, cancel = worker.client.watch("sum", start_revision=first)
        heard = []
        threading.Thread(target=lambda: heard.extend(map(worker.value_of, events)), daemon=True).start()
        try:
            for _ in range(ROUNDS):
                until("lock", worker.try_lock, limit=3 * PATIENCE)
                old = until("sum", lambda: worker.get("sum"))
                # Harmless to repeat when the answer is lost. Any answer will do, hence the lists.
                until("put", lambda: [worker.client.replace("sum", old, str(int(old) + 1))])
                until("release", lambda: [worker.lock.release()])
            until("last event", lambda: wanted[-1] in heard, limit=3 * PATIENCE)
        finally:
            cancel()
        return heard

    with ThreadPoolExecutor(CLIENTS) as pool:
        results = pool.map(work, workers)
        until("first turns", lambda: int(judge.get("sum")[0]) >= CLIENTS)
        doomed.kill()
        assert list(results) == [wanted] * CLIENTS


def test_etcd3gw_hears_a_large_event(cluster):
    """It takes each chunk of the response for one JSON object."""
    client, value = gateway(cluster.members[0]), b"x" * 500_000
    client.put("large", value)

    assert client.watch_once("large", timeout=30, start_revision=1)["kv"]["value"] == value
