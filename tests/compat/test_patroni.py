"""Three PostgreSQL nodes under Patroni, in synchronous mode, with the cluster as their etcd3 store."""

import contextlib
import itertools
import json
import os
import shutil
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import psutil
import psycopg2
import pytest

from cluster import free_port, get_json, until

LEADER_SECONDS = 20

# PostgreSQL refuses to run as root.
USER = "nobody" if os.geteuid() == 0 else None


class Node:
    def __init__(self, folder, logs, name, store):
        self.name, self.port, self.api = name, free_port(), f"127.0.0.1:{free_port()}"
        self.data, self.config, self.log = folder / name, folder / f"{name}.yml", logs / f"{name}.log"
        self.process = None
        address = f"127.0.0.1:{self.port}"
        self.config.write_text(json.dumps({
            "scope": "compat", "name": name,
            "restapi": {"listen": self.api, "connect_address": self.api},
            "etcd3": {"hosts": [member.address for member in store.members]},
            "watchdog": {"mode": "off"},
            "bootstrap": {
                "initdb": ["data-checksums", {"auth": "trust"}, {"locale": "C"}],
                "dcs": {
                    "ttl": LEADER_SECONDS, "loop_wait": 2, "retry_timeout": 9, "synchronous_mode": True,
                    "synchronous_mode_strict": True, "postgresql": {"use_pg_rewind": True},
                },
            },
            "postgresql": {
                "listen": address, "connect_address": address, "data_dir": str(self.data),
                "pgpass": str(folder / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "parameters": {"unix_socket_directories": str(folder), "shared_buffers": "16MB"},
            },
        }))

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                ["patroni", self.config], stdout=log, stderr=log, user=USER, cwd=self.data.parent,
                env={**os.environ, "HOME": str(self.data.parent)})

    def kill(self):
        """Patroni and its PostgreSQL at once, as when their machine fails."""
        if not self.process:
            return
        doomed = [patroni := psutil.Process(self.process.pid), *patroni.children(recursive=True)]
        with contextlib.suppress(FileNotFoundError, psutil.NoSuchProcess):
            postmaster = psutil.Process(abs(int((self.data / "postmaster.pid").read_text().split()[0])))
            doomed += [postmaster, *postmaster.children()]
        for process in doomed:
            with contextlib.suppress(psutil.NoSuchProcess):
                process.kill()
        self.process.wait()
        self.process = None


class Database:
    def __init__(self, nodes):
        self.nodes, self.acknowledged, self.stops = nodes, [], threading.Event()

    @contextlib.contextmanager
    def at_primary(self):
        with contextlib.closing(psycopg2.connect(
                host=",".join("127.0.0.1" for _ in self.nodes), port=",".join(str(node.port) for node in self.nodes),
                user="postgres", target_session_attrs="read-write", connect_timeout=5)) as connection:
            connection.autocommit = True
            yield connection.cursor()

    def write(self):
        numbers = itertools.count()
        while not self.stops.wait(0.2):
            with contextlib.suppress(psycopg2.Error), self.at_primary() as cursor:
                cursor.execute("create table if not exists numbers (number int primary key)")
                while not self.stops.wait(0.01):
                    cursor.execute("insert into numbers values (%s)", [number := next(numbers)])
                    self.acknowledged.append(number)

    def settled(self):
        """The primary and its timeline, once both others follow it and one of them synchronously."""
        def look():
            members = {member["role"]: member for member in get_json(f"http://{self.nodes[0].api}/cluster")["members"]}
            (timeline,) = {members[role]["timeline"] for role in ["leader", "sync_standby", "replica"]}
            return next(node for node in self.nodes if node.name == members["leader"]["name"]), timeline

        return until("primary with two standbys", look, limit=300)

    def assert_nothing_lost(self, after):
        begun, count = time.monotonic(), len(self.acknowledged)
        until("more rows", lambda: len(self.acknowledged) >= count + 200)
        acknowledged = set(self.acknowledged)
        with self.at_primary() as cursor:
            cursor.execute("select number from numbers")
            lost = acknowledged - {number for (number,) in cursor}
        print(f"\n  {after}: 200 more rows after {time.monotonic() - begun:.0f} s;",
              f"{len(acknowledged)} acknowledged, {len(lost)} lost", end=" ")
        assert not lost


@pytest.fixture
def database(cluster, tmp_path):
    with contextlib.ExitStack() as ends:
        folder = Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="quorate-patroni-")))
        if USER:
            shutil.chown(folder, USER)
        started = Database([Node(folder, tmp_path, f"pg{number}", cluster) for number in (1, 2, 3)])
        for node in started.nodes:
            node.start()
            ends.callback(node.kill)
        started.settled()
        threading.Thread(target=started.write, daemon=True).start()
        ends.callback(started.stops.set)
        yield started


def test_no_acknowledged_row_is_lost(cluster, database):
    database.assert_nothing_lost("bootstrap")

    primary, _ = database.settled()
    primary.kill()
    database.assert_nothing_lost("kill of the primary")
    primary.start()

    before, leader = database.settled(), cluster.leader()
    leader.kill()
    # So long it would take to show, if the primary could not renew its lease any more.
    time.sleep(1.5 * LEADER_SECONDS)
    database.assert_nothing_lost("kill of the store's leader")
    assert database.settled() == before
    leader.start()
    until("return of the member", leader.is_healthy)

    cluster.leader().kill()
    before[0].kill()
    database.assert_nothing_lost("kill of both")
