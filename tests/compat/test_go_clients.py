"""Vault and Traefik list all three endpoints, and keep working when one member is killed, removed or wiped.

etcd's Go client spreads its calls over every endpoint that accepts a connection, and does not retry a put. A member
that stays connected but cannot serve therefore fails a third of the calls.
"""

import json
import os
import shutil
import subprocess
import urllib.error
import urllib.request
import uuid

import pytest
from cluster import free_port, get_json, until

# Enough for the client to use each endpoint several times.
ROUNDS = 12


class Application:
    """A program on loopback that keeps its state in the cluster."""

    def __init__(self, cluster, folder):
        self.cluster, self.folder, self.process = cluster, folder, None
        self.address, self.log = f"127.0.0.1:{free_port()}", folder / "application.log"
        self.healthy = cluster.members
        self.written = []

    def spawn(self, *command):
        assert shutil.which(command[0]), f"{command[0]} is not on PATH. See tests/compat/README.md."
        # Variables such as ETCD_ADDR would override the endpoints. CHECKPOINT_DISABLE turns off Vault's version check.
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "CHECKPOINT_DISABLE": "1"}
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.folder, env=environment)

    def call(self, path, body=None, headers=None):
        request = urllib.request.Request(
            f"http://{self.address}/{path}", body and json.dumps(body).encode(), headers or {})
        try:
            with urllib.request.urlopen(request, timeout=30) as response:
                return response.read()
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{path}: {error.code} {error.read().decode()}") from None

    def exercise(self):
        """Writes and reads back ROUNDS new items, and fails at the first error."""
        for _ in range(ROUNDS):
            name = uuid.uuid4().hex
            self.write(name)
            self.written.append(name)
            self.read(name)
        return True


class Vault(Application):
    """Stores secrets and its HA lock in the cluster. Its cache is off, so every read reaches a member."""

    secrets = None

    def start(self):
        endpoints = ",".join(member.url for member in self.cluster.members)
        (self.folder / "vault.json").write_text(json.dumps({
            # With sync, Vault would replace the endpoints with the current members at startup.
            "storage": {"etcd": {"address": endpoints, "etcd_api": "v3", "ha_enabled": "true", "sync": "false"}},
            "listener": {"tcp": {"address": self.address, "tls_disable": True}},
            "api_addr": f"http://{self.address}",
            "disable_clustering": True, "disable_cache": True, "disable_mlock": True,
        }))
        self.spawn("vault", "server", "-config=vault.json")
        until("response from Vault", lambda: self.call("v1/sys/seal-status"))
        is_new = self.secrets is None
        if is_new:
            self.secrets = json.loads(self.call("v1/sys/init", {"secret_shares": 1, "secret_threshold": 1}))
        self.api("sys/unseal", {"key": self.secrets["keys"][0]})
        until("active Vault", lambda: self.api("sys/mounts"))
        if is_new:
            self.api("sys/mounts/secret", {"type": "kv"})

    def api(self, path, body=None):
        return self.call(f"v1/{path}", body, {"X-Vault-Token": self.secrets["root_token"]})

    def write(self, name):
        self.api(f"secret/{name}", {"value": name})

    def read(self, name):
        assert json.loads(self.api(f"secret/{name}"))["data"] == {"value": name}
        assert name in json.loads(self.api("secret?list=true"))["data"]["keys"]


class Traefik(Application):
    """Watches a prefix, and lists it again after each change to rebuild its routes."""

    def start(self):
        name = uuid.uuid4().hex
        self.add_route(name)
        self.spawn(
            "traefik", "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
            f"--entryPoints.web.address={self.address}", "--ping.manualRouting=true", "--ping.entryPoint=web",
            "--providers.etcd.endpoints=" + ",".join(member.address for member in self.cluster.members),
            "--providers.providersThrottleDuration=10ms", "--log.format=json")
        until("first route", lambda: self.call(name))

        # Traefik loads the routes before it starts to watch, so a change in between is seen only with the next one.
        name = uuid.uuid4().hex
        until("watch", lambda: self.add_route(name) and self.call(name))

    def add_route(self, name):
        keys = {"rule": f"Path(`/{name}`)", "service": "ping@internal"}
        with self.healthy[0].client() as client:
            puts = [client.transactions.put(f"traefik/http/routers/{name}/{key}", keys[key]) for key in keys]
            return client.transaction([], puts, [])

    def write(self, name):
        logged = len(self.log.read_text())
        self.add_route(name)
        until(f"route {name}", lambda: self.call(name), limit=20)
        # Traefik retries a failed list, so only its log shows the failure.
        assert '"level":"error"' not in self.log.read_text()[logged:]

    def read(self, name):
        assert self.call(name) == b"OK"


def kill_leader(cluster):
    leader = cluster.leader()
    leader.kill()
    return leader


def remove_leader(cluster):
    leader = cluster.leader()
    with cluster.followers()[0].client() as client:
        def remove():
            listed = [member for member in client.members if member.name == leader.name]
            for member in listed:
                member.remove()
            return not listed

        # etcd exits when it is removed.
        leader.process.may_exit = leader.name.startswith("etcd")

        # etcd rejects a removal until the members have been connected for five seconds.
        until("removal", remove)
    return leader


def wipe_follower(cluster):
    member = cluster.followers()[0]
    member.kill()
    shutil.rmtree(member.data)
    member.start()
    # etcd exits, while Quorate keeps serving its status.
    member.process.may_exit = member.name.startswith("etcd")
    until("restart", lambda: member.process.poll() is not None or get_json(f"{member.url}/version"))
    return member


@pytest.fixture(params=[Vault, Traefik])
def application(request, cluster, tmp_path):
    started = request.param(cluster, tmp_path)
    try:
        started.start()
        yield started
    finally:
        if started.process:
            started.process.kill()
            started.process.wait()


@pytest.mark.parametrize("fault", [kill_leader, remove_leader, wipe_follower])
def test_application_works_while_it_lists_a_lost_member(cluster, application, fault):
    application.exercise()

    lost = fault(cluster)
    application.healthy = [member for member in cluster.members if member is not lost]

    # Calls may fail during the failover. Once the application has recovered, none may.
    until("recovery", application.exercise, limit=30)
    application.exercise()

    # A new client has no reconnection backoff, so it connects to the lost member at once if it can.
    application.process.terminate()
    application.process.wait(timeout=60)
    application.start()
    application.exercise()
    for name in application.written:
        application.read(name)
