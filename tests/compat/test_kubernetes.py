"""Runs the commands of docs/operations/kubernetes.md on the containers of deploy/kubernetes.yaml."""

import itertools
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster import until
from containers import guide
from stateful_set import StatefulSet


@pytest.fixture
def kube(network):
    installed = StatefulSet(network)
    follow(installed, "Installing")
    installed.pods["quorate-0"].quorate("put", "color", "green")
    return installed


def follow(kube, heading):
    kube.run("".join(guide("kubernetes.md", heading)))


def assert_cluster(kube, size, color):
    kube.wait_for("readiness", *kube.pods)
    voters = [(f"quorate-{index}", "voter") for index in range(size)]
    for pod in kube.pods.values():
        assert json.loads(until("a read", lambda pod=pod: pod.http("/key/color"))) == {"color": color}
        until(f"{size} voters", lambda pod=pod: voters == sorted(
            (member["name"], member["state"]) for member in json.loads(pod.http("/members"))["members"]))


def test_the_probes_follow_the_quorum(network):
    kube = StatefulSet(network)
    kube.scale(1)
    kube.wait_for("startup", "quorate-0")
    assert kube.passes("liveness", "quorate-0") and not kube.passes("readiness", "quorate-0")

    kube.scale(3)
    kube.wait_for("readiness", *kube.pods)
    kube.pods["quorate-0"].quorate("put", "color", "green")
    kube.pods["quorate-0"].stop()
    kube.pods["quorate-1"].stop()
    until("loss of readiness", lambda: not kube.passes("readiness", "quorate-2"))
    assert kube.passes("liveness", "quorate-2")

    kube.recreate("quorate-0", "quorate-1")
    assert_cluster(kube, 3, "green")


def test_scaling_a_lost_volume_and_a_rolling_update_keep_every_acknowledged_write(kube):
    done, keys = threading.Event(), (f"load{number}" for number in itertools.count())

    def write():
        while not done.wait(0.3):
            for pod, key in zip(list(kube.pods.values()), keys):
                if pod.http("/key", "--max-time", "1", "-d", json.dumps({key: ""})) is not None:
                    yield key

    with ThreadPoolExecutor() as threads:
        acknowledged = threads.submit(set, write())
        try:
            for heading, size in [
                ("Scaling up", 5), ("Replacing a lost volume", 5), ("Scaling down", 3), ("Rolling updates", 3),
            ]:
                follow(kube, heading)
                assert_cluster(kube, size, "green")
        finally:
            done.set()

    assert acknowledged.result()
    for pod in kube.pods.values():
        assert acknowledged.result() <= set(pod.quorate("get", "--prefix", "load", "--keys-only").split())


def test_a_backup_is_restored_after_the_first_three_volumes_are_lost(kube):
    follow(kube, "Turning bootstrap off")
    follow(kube, "Saving a backup")
    follow(kube, "Scaling up")
    kube.pods["quorate-0"].quorate("put", "color", "red")
    lost = ["quorate-0", "quorate-1", "quorate-2"]
    kube.deleted_claims.update(f"data-{name}" for name in lost)
    kube.recreate(*lost)
    for name in lost:
        status = kube.pods[name].status()
        assert status["nodeState"] == "unconfigured" and "raft-add" not in status["trouble"]

    follow(kube, "Restoring a backup")
    follow(kube, "Scaling up")
    assert_cluster(kube, 5, "green")

    kube.pods["quorate-0"].quorate("put", "color", "blue")
    follow(kube, "Replacing a lost volume")
    assert_cluster(kube, 5, "blue")
