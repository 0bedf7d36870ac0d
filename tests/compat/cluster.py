"""Members as real processes on loopback, and ways to wait for them."""

import json
import os
import random
import socket
import time
import urllib.request

import etcd3

from processes import Server

PATIENCE = 120

# Below the range from which the system takes the ports of outgoing connections.
_ports = iter(random.sample(range(26000, 32000), 6000))


def free_port():
    for port in _ports:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port


def until(what, look, limit=PATIENCE, interval=0.05):
    """Returns the first true answer. A look that fails counts as 'not yet': servers come and go here."""
    end, fault = time.monotonic() + limit, None
    while time.monotonic() < end:
        try:
            if answer := look():
                return answer
        except Exception as error:
            fault = error
        time.sleep(interval)
    raise TimeoutError(f"no {what} within {limit} s") from fault


def get_json(url):
    with urllib.request.urlopen(url, timeout=10) as answer:
        return json.load(answer)


class Member:
    def __init__(self, folder, name, scheme="http"):
        self.name, self.data, self.log = name, folder / name, folder / f"{name}.log"
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.url, self.peer_url = f"{scheme}://{self.address}", f"{scheme}://127.0.0.1:{free_port()}"
        self.flags, self.command, self.process = [], None, None

    def start(self):
        self.process = Server(self.command, self.log)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def client(self):
        return etcd3.client("127.0.0.1", self.port, timeout=30)

    def is_healthy(self):
        return get_json(f"{self.url}/health")["health"] == "true"


class Cluster:
    """Quorate or real etcd, started by the same flags."""

    def __init__(self, folder, server, *flags, size=3, member_type=Member):
        program = ["etcd"] if server == "etcd" else [os.environ["QUORATE"], "serve"]
        self.members = [member_type(folder, f"{server}{number + 1}") for number in range(size)]
        listed = ",".join(f"{member.name}={member.peer_url}" for member in self.members)
        for member in self.members:
            member.command = [
                *program, "--name", member.name, "--data-dir", member.data, "--initial-cluster", listed,
                "--listen-client-urls", member.url, "--advertise-client-urls", member.url,
                "--listen-peer-urls", member.peer_url, "--initial-advertise-peer-urls", member.peer_url,
                *member.flags, *flags,
            ]

    def __enter__(self):
        try:
            for member in self.members:
                member.start()
            until("healthy cluster", lambda: all(member.is_healthy() for member in self.members))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for member in self.members:
            member.kill()

    def running(self):
        return [member for member in self.members if member.process]

    def leads(self, member):
        with member.client() as client:
            return client.status().leader.name == member.name

    def leader(self):
        return until("leader", lambda: next(filter(self.leads, self.running())))

    def followers(self):
        leader = self.leader()
        return [member for member in self.running() if member is not leader]
