"""Runs the commands of docs/operations/kubernetes.md on the containers of the Helm chart."""

import itertools
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from chart import BEFORE_CHART, MANIFEST
from cluster import until
from containers import guide
from s3 import CREDENTIALS, ENDPOINT, start_s3
from stateful_set import StatefulSet

INITIAL = ["quorate-0", "quorate-1", "quorate-2"]
SECURE = {
    "tls": {"existingSecret": "quorate-tls"}, "auth": {"existingSecret": "quorate-root"},
    "extraArgs": ["--bcrypt-cost=4"],
}


@pytest.fixture
def kube(network):
    return StatefulSet(network)


def follow(kube, *headings):
    kube.run("".join(block for heading in headings for block in guide("operations/kubernetes.md", heading)))


def install(kube, **values):
    (kube.network.folder / "values.yaml").write_text(json.dumps(SECURE | values))
    follow(kube, "TLS and authentication", "Installing")
    assert_login_required(kube)
    kube.pods["quorate-0"].quorate("put", "color", "green")


def upgrade(kube, values):
    kube.run(f"helm upgrade quorate deploy/helm/quorate --reset-then-reuse-values --set {values}")


def assert_login_required(kube):
    with pytest.raises(AssertionError, match="permission denied|no credentials"):
        kube.pods["quorate-0"].quorate("get", "color", "--user=")


def assert_waiting(kube, state, *names):
    for name in names:
        status = kube.pods[name].status()
        assert status["nodeState"] == state and "raft-add" not in status["trouble"]


def assert_cluster(kube, size, color):
    kube.wait_for("readiness", *kube.pods)
    voters = [(f"quorate-{index}", "voter") for index in range(size)]
    for pod in kube.pods.values():
        assert json.loads(until("a read", lambda pod=pod: pod.http("/key/color"))) == {"color": color}
        until(f"{size} voters", lambda pod=pod: voters == sorted(
            (member["name"], member["state"]) for member in json.loads(pod.http("/members"))["members"]))


def test_the_probes_follow_the_quorum(kube):
    kube.apply(MANIFEST.read_text(), replicas=1)
    kube.wait_for("startup", "quorate-0")
    assert kube.pods["quorate-0"].passes("liveness") and not kube.pods["quorate-0"].passes("readiness")

    kube.scale(3)
    kube.wait_for("readiness", *kube.pods)
    kube.pods["quorate-0"].quorate("put", "color", "green")
    kube.pods["quorate-0"].stop()
    kube.pods["quorate-1"].stop()
    until("loss of readiness", lambda: not kube.pods["quorate-2"].passes("readiness"))
    assert kube.pods["quorate-2"].passes("liveness")

    kube.recreate("quorate-0", "quorate-1")
    assert_cluster(kube, 3, "green")


def test_scaling_a_lost_volume_and_a_rolling_update_keep_every_acknowledged_write(kube):
    install(kube, tls=SECURE["tls"] | {"clientCertAuth": True})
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


def test_a_backup_in_s3_is_restored_only_once_although_the_values_stay_set(kube):
    start_s3(kube.network, "backups")
    kube.secrets["quorate-s3"] = CREDENTIALS
    install(kube, backup={"url": "s3://backups/prod", "interval": "1s", "keepDaily": 7},
            s3={"endpoint": ENDPOINT, "addressing": "path", "existingSecret": "quorate-s3"})
    until("a backup", lambda: "-r2.db.gz" in kube.pods["quorate-0"].shell("quorate snapshot list s3://backups/prod"))
    upgrade(kube, "backup.url=")
    follow(kube, "Turning bootstrap off", "Scaling up")
    kube.pods["quorate-0"].quorate("put", "color", "red")
    kube.lose_volumes(*INITIAL)
    assert_waiting(kube, "unconfigured", *INITIAL)

    follow(kube, "Restoring a backup", "From S3", "Scaling up")
    assert_cluster(kube, 5, "green")
    assert_login_required(kube)

    kube.pods["quorate-0"].quorate("put", "color", "blue")
    follow(kube, "Replacing a lost volume")
    assert_cluster(kube, 5, "blue")
    kube.recreate(*INITIAL)
    assert_cluster(kube, 5, "blue")

    # These two are a majority of the initial members.
    kube.lose_volumes(*INITIAL[:2])
    assert_waiting(kube, "first_start", *INITIAL[:2])

    upgrade(kube, "restore.from=s3://backups/missing.db")
    kube.lose_volumes("quorate-0")
    assert kube.pods["quorate-0"].running == "restore" and not kube.pods["quorate-0"].data.exists()

    upgrade(kube, "restore.deadline=2020-01-01T00:00:00Z,bootstrap=true")
    kube.lose_volumes(*INITIAL)
    assert_waiting(kube, "unconfigured", *INITIAL)


def test_the_manifest_upgrades_an_existing_cluster_and_restores_a_file(kube):
    kube.apply(BEFORE_CHART.read_text())
    kube.pods["quorate-0"].quorate("put", "color", "green")
    follow(kube, "Without Helm", "Saving a backup")
    kube.pods["quorate-0"].quorate("put", "color", "red")

    follow(kube, "Restoring a backup", "From a file")

    assert_cluster(kube, 3, "green")
