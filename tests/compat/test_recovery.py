"""Follows docs/troubleshooting/recover.md, and the commands that nodes and offline commands print."""

import json
import re
import shlex
import shutil

import pytest
from cluster import until
from containers import guide

DATA = "/var/lib/quorate/data"
MEMBERS = ",".join(f"n{number}=http://10.0.0.{number}:2380" for number in (1, 2, 3))


@pytest.fixture
def nodes(network):
    hosts = [network.add(f"n{number}") for number in (1, 2, 3)]
    for host in hosts:
        (host.folder / "mnt/other-disk").mkdir()
        start(host)
    hosts[0].quorate("put", "color", "green")
    assert_color(hosts, "green")
    return hosts


def start(node, *flags):
    """Starts a node with its usual flags."""
    node.serve(["serve", f"--name={node.name}", f"--data-dir={DATA}", f"--listen-peer-urls=http://{node.address}:2380",
                f"--initial-cluster={MEMBERS}", "--initial-cluster-token=payments", *flags])


def wipe(node):
    node.stop()
    shutil.rmtree(node.data)


def restore(node, *flags):
    wipe(node)
    return node.shell(shlex.join(["quorate", "snapshot", "restore", str(node.folder.parent / "backup.db"),
                                  f"--name={node.name}", f"--data-dir={DATA}", f"--initial-cluster={MEMBERS}", *flags]))


def restore_all(nodes, *flags):
    nodes[0].quorate("snapshot", "save", str(nodes[0].folder.parent / "backup.db"))
    return [restore(node, *flags) for node in nodes]


def obey(node, command, at):
    """Runs the membership change that a node suggests, once another member can commit it."""
    line = node.advice(command)
    until("a quorum", lambda: at.http("/readyz"))
    at.quorate(*shlex.split(line)[1:])


def last_command(output):
    """A build inside the repository names the launcher, which would build again, so the program is replaced."""
    return shlex.join(["quorate", *shlex.split(output.splitlines()[-1])[1:]])


def assert_color(nodes, color):
    for node in nodes:
        assert json.loads(until("a read", lambda node=node: node.http("/key/color"), interval=0.2)) == {"color": color}
    assert len({node.status()["clusterId"] for node in nodes}) == 1


def add_the_others(nodes):
    for node in nodes[1:]:
        wipe(node)
        start(node, "--bootstrap", "never")
    assert [node.status()["nodeState"] for node in nodes[1:]] == ["unconfigured"] * 2
    nodes[0].shell("set -e\n" + guide("troubleshooting/recover.md", "Steps")[1])


@pytest.mark.parametrize("token", ["payments", "etcd-cluster"])
def test_the_advice_for_a_lost_disk_keeps_the_writes_made_since_a_restore(nodes, token):
    restore_all(nodes, f"--initial-cluster-token={token}")
    for node in nodes:
        start(node)
    nodes[0].quorate("put", "color", "blue")
    assert_color(nodes, "blue")

    wipe(nodes[2])
    start(nodes[2])
    obey(nodes[2], "member replace", at=nodes[0])

    assert_color(nodes, "blue")


def test_the_advice_for_a_lost_disk_works_twice(nodes):
    for _ in range(2):
        wipe(nodes[2])
        start(nodes[2])
        obey(nodes[2], "member replace", at=nodes[0])

        assert_color(nodes, "green")


def test_the_start_command_that_restore_prints_never_bootstraps(nodes):
    lines = [shlex.split(re.search(" (serve .*)", output)[1]) for output in restore_all(nodes)]
    for node, line in zip(nodes, lines):
        node.serve(line)
    nodes[0].quorate("put", "color", "blue")
    assert_color(nodes, "blue")

    wipe(nodes[2])
    nodes[2].serve(lines[2])
    assert nodes[2].status()["nodeState"] == "unconfigured"

    # Restoring only this member is a mistake. It sees no quorum, although the others have one.
    restore(nodes[2])
    start(nodes[2])
    replace = nodes[2].advice("member replace")
    assert "--bootstrap never and a new --data-dir" in nodes[2].status()["trouble"]
    wipe(nodes[2])
    start(nodes[2], "--bootstrap", "never")
    assert nodes[2].advice("member replace") == replace
    obey(nodes[2], "member replace", at=nodes[0])
    assert_color(nodes, "blue")


def test_a_removed_member_returns_with_the_commands_that_it_prints(nodes):
    nodes[0].quorate("member", "remove", "n3")
    reset = nodes[2].advice("reset")
    nodes[2].stop()
    nodes[2].shell(f"{reset} --yes")
    start(nodes[2])
    obey(nodes[2], "member add", at=nodes[0])

    assert_color(nodes, "green")


def test_a_recovery_can_be_undone_and_repeated(nodes):
    first, old_cluster = nodes[0], nodes[0].status()["clusterId"]
    nodes[2].stop()
    assert_color(nodes[:2], "green")
    first.quorate("put", "color", "blue")
    nodes[1].stop()
    first.stop()

    def recover(command):
        return first.data / re.search(r"delete the file (\S+)", first.shell(f"{command.strip()} --yes"))[1]

    recover(f"quorate recover --data-dir {DATA}").replace(first.data / "identity")
    start(first)
    assert first.status()["clusterId"] == old_cluster
    first.stop()

    shutil.copytree(nodes[2].data, first.folder / "mnt/other-disk/n3")
    kept = recover(guide("troubleshooting/recover.md", "Steps")[0])
    start(first)
    add_the_others(nodes)
    first.stop()
    kept.unlink()
    start(first)

    assert_color(nodes, "blue")
    assert len(list(first.data.glob("wal*"))) == 1


@pytest.mark.parametrize("source", ["guide", "output"])
def test_a_salvaged_node_starts_with_its_usual_flags(nodes, source):
    first = nodes[0]
    first.quorate("put", "later", "write")
    for node in nodes:
        node.stop()
    (wal,) = (file for file in first.data.glob("wal*/*") if b"green" in file.read_bytes())
    wal.write_bytes(wal.read_bytes().replace(b"green", b"Green"))

    if source == "guide":
        first.shell(*guide("troubleshooting/recover.md", "Salvaging a damaged data directory"))
    else:
        salvage = last_command(first.shell(f"! quorate db verify {DATA}"))
        first.shell(last_command(first.shell(salvage)))
        first.shell("mv data damaged && mv data.new data")
    start(first)
    add_the_others(nodes)

    assert_color(nodes, "green")
