"""Runs the commands of docs/operations/kubernetes.md on simulated pods, to test bootstrap, S3 and lost volumes.

tests/kubernetes runs rolling updates, evictions and scaling on a real Kubernetes.
"""

import json

import pytest
from chart import BEFORE_CHART, MANIFEST, by_kind
from cluster import PATIENCE, until
from containers import guide
from s3 import CREDENTIALS, ENDPOINT, start_s3
from stateful_set import StatefulSet

INITIAL = ["quorate-0", "quorate-1", "quorate-2"]
SECURE = {
    "tls": {"existingSecret": "quorate-tls"}, "auth": {"existingSecret": "quorate-root"},
    "extraArgs": ["--bcrypt-cost=4"],
}


class ConfigMaps(dict):
    def __bool__(self):
        """Pod uses this to decide whether its maintenance container waits."""
        return "quorate-maintenance" in self


class Kube(StatefulSet):
    """Adds the chart's own ConfigMap."""

    def __init__(self, network):
        super().__init__(network)
        self.config_maps = ConfigMaps()

    def apply(self, manifests, replicas=None):
        self.config_maps.pop("quorate-replicas", None)
        if config_map := by_kind(manifests).get("ConfigMap"):
            self.config_maps[config_map["metadata"]["name"]] = config_map["data"]
        super().apply(manifests, replicas)


@pytest.fixture
def kube(network):
    return Kube(network)


def follow(kube, *headings):
    kube.run("".join(block for heading in headings for block in guide("operations/kubernetes.md", heading)))


def install(kube, **values):
    (kube.network.folder / "values.yaml").write_text(json.dumps(SECURE | values))
    follow(kube, "TLS and authentication", "Installing")
    assert_login_required(kube)
    kube.pods["quorate-0"].quorate("put", "color", "green")


def upgrade(kube, values):
    kube.run(f"helm upgrade quorate deploy/helm/quorate --reset-then-reuse-values --set {values}")


def install_plain(kube, values):
    kube.run(f"helm install quorate deploy/helm/quorate --set {values}")


def add_new_pods(kube, first):
    for name in list(kube.pods)[first:]:
        until(f"adding {name}", lambda name=name: kube.pods["quorate-0"].shell(
            f"quorate member add {name} --peer-urls $SCHEME://{name}.$DOMAIN:2380"), interval=0.5)


def replace(kube, lost, healthy):
    (script,) = guide("operations/kubernetes.md", "Replacing a lost volume")
    kube.run(script.replace("lost=quorate-2 healthy=quorate-0", f"lost={lost} healthy={healthy}"))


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


def test_the_changes_since_the_last_backup_are_merged_and_restored(kube):
    start_s3(kube.network, "backups")
    kube.secrets["quorate-s3"] = CREDENTIALS
    install(kube, backup={"url": "s3://backups/prod", "changesInterval": "1s"},
            s3={"endpoint": ENDPOINT, "addressing": "path", "existingSecret": "quorate-s3"})
    pod = kube.pods["quorate-0"]
    until("a backup", lambda: ".db.gz," in pod.shell("quorate snapshot list s3://backups/prod"))
    pod.quorate("put", "color", "red")
    until("the changes", lambda: "changes-revision=3 " in pod.quorate("status"))
    upgrade(kube, "backup.url=,bootstrap=false")
    kube.lose_volumes(*INITIAL)

    follow(kube, "Restoring a backup", "From S3")
    assert_cluster(kube, 3, "red")


def test_an_encrypted_backup_in_s3_is_restored_with_the_key_from_its_secret(kube):
    start_s3(kube.network, "backups")
    kube.secrets["quorate-s3"] = CREDENTIALS
    (kube.network.folder / "backup.key").write_text("0123456789abcdef" * 4 + "\n")
    install(kube, backup={"url": "s3://backups/prod", "interval": "1s"},
            s3={"endpoint": ENDPOINT, "addressing": "path", "existingSecret": "quorate-s3"})
    follow(kube, "Encrypting backups", "Rolling updates")
    until("an encrypted backup", lambda: ".db.gz.gpg," in
          kube.pods["quorate-0"].shell("quorate snapshot list s3://backups/prod | tail -n 1"))
    upgrade(kube, "backup.url=,bootstrap=false")
    kube.lose_volumes(*INITIAL)

    follow(kube, "Restoring a backup", "From S3")
    assert_cluster(kube, 3, "green")


def test_the_manifest_upgrades_an_existing_cluster_and_restores_a_file(kube):
    kube.apply(BEFORE_CHART.read_text())
    kube.pods["quorate-0"].quorate("put", "color", "green")
    follow(kube, "Without Helm", "Saving a backup")
    kube.pods["quorate-0"].quorate("put", "color", "red")

    follow(kube, "Restoring a backup", "From a file")

    assert_cluster(kube, 3, "green")


@pytest.mark.parametrize("values", [{}, {"tls": SECURE["tls"] | {"clientCertAuth": True}}], ids=["password", "mtls"])
def test_a_new_installation_with_more_pods_than_initial_members_starts(kube, values):
    (kube.network.folder / "values.yaml").write_text(json.dumps(SECURE | values))
    follow(kube, "TLS and authentication")
    kube.run("helm install quorate deploy/helm/quorate --values values.yaml --set initialMembers=1")
    kube.wait_for("readiness", "quorate-0")
    kube.pods["quorate-0"].quorate("put", "color", "green")

    add_new_pods(kube, 1)

    assert_cluster(kube, 3, "green")


def test_an_installation_that_is_upgraded_before_it_has_formed_starts(kube):
    install_plain(kube, "initialMembers=1,replicas=1,extraArgs={--mistyped}")
    kube.pods["quorate-0"].process.may_exit = True
    assert kube.pods["quorate-0"].process.wait(PATIENCE)

    upgrade(kube, "replicas=3,extraArgs={--bcrypt-cost=4} --is-upgrade")
    kube.recreate("quorate-0")

    kube.wait_for("readiness", "quorate-0")


@pytest.mark.parametrize(("initial", "size"), [(1, 2), (1, 3), (3, 5)])
def test_a_grown_cluster_starts_no_second_store_when_its_initial_members_lose_their_volumes(kube, initial, size):
    install_plain(kube, f"initialMembers={initial},replicas={initial}")
    kube.pods["quorate-0"].quorate("put", "color", "green")
    upgrade(kube, f"replicas={size}")
    add_new_pods(kube, initial)
    assert_cluster(kube, size, "green")

    kube.lose_volumes(*INITIAL[:initial])

    assert_waiting(kube, "unconfigured", *INITIAL[:initial])


def test_a_cluster_that_was_grown_without_helm_starts_no_second_store(kube):
    install(kube, initialMembers=1, replicas=1)
    kube.scale(3)
    add_new_pods(kube, 1)
    assert_cluster(kube, 3, "green")

    kube.lose_volumes("quorate-0")

    assert_waiting(kube, "unconfigured", "quorate-0")
    kube.recreate("quorate-0")
    assert kube.pods["quorate-0"].status()["nodeState"] == "unconfigured"
    replace(kube, "quorate-0", "quorate-1")
    assert_cluster(kube, 3, "green")


def test_only_an_empty_volume_waits_for_the_added_pods_after_a_restart_of_all(kube):
    install(kube, initialMembers=1, replicas=1)
    upgrade(kube, "replicas=3")
    add_new_pods(kube, 1)
    assert_cluster(kube, 3, "green")
    kube.delete("quorate-1")
    kube.delete("quorate-2")
    kube.recreate("quorate-0")
    kube.wait_for("startup", "quorate-0")

    # The first pod to respond has no data either, so only the last one knows about the cluster.
    kube.lose_volumes("quorate-0")
    kube.deleted_claims.add("data-quorate-1")
    kube.create("quorate-1")
    first = kube.pods["quorate-0"]
    until("a decision", lambda: first.data.exists() or "Waiting for quorate-2" in first.log())
    assert not first.data.exists()

    kube.create("quorate-2")
    assert_waiting(kube, "unconfigured", "quorate-0")


def test_an_empty_volume_does_not_wait_for_a_dead_pod_if_another_has_data(kube):
    install_plain(kube, "initialMembers=2,replicas=3")
    kube.wait_for("readiness", "quorate-0", "quorate-1")
    kube.delete("quorate-2")

    kube.lose_volumes("quorate-0")

    assert_waiting(kube, "unconfigured", "quorate-0")


@pytest.mark.parametrize(("size", "stopped"), [(2, []), (5, ["quorate-3", "quorate-4"])])
def test_the_guide_deletes_no_volume_that_the_quorum_needs(kube, size, stopped):
    install_plain(kube, f"initialMembers={size},replicas={size}")
    kube.wait_for("readiness", *kube.pods)
    for name in stopped:
        kube.delete(name)
    (script,) = guide("operations/kubernetes.md", "Replacing a lost volume")
    deletion = script.split("until ")[0].replace("quorate-2", "quorate-1").replace("--wait 1m", "--wait 3s")
    pod = kube.pods["quorate-1"]

    kube.run(f"{deletion} true; true")

    assert kube.pods["quorate-1"] is pod and not kube.deleted_claims
