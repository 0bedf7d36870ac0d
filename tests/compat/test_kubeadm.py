"""A real kube-apiserver on three members that run with kubeadm's etcd manifest and certificates."""

import base64
import contextlib
import json
import os
import shutil
import time

import pytest
from chart import ALL_VALUES, BEFORE_CHART, CHART, MANIFEST, render
from cluster import until
from kubeadm import ADDRESSES, ETCD_PKI, Kubectl, Machine, StaticPod, Switch

PROGRAMS = ["kubeadm", "kube-apiserver", "kubectl", "helm", "curl", "ip", "nsenter", "unshare"]
BATCH = 30
CONFIGMAPS = "/api/v1/namespaces/default/configmaps"
STORED = {
    "key": base64.b64encode(b"/registry/configmaps/default/").decode(),
    "range_end": base64.b64encode(b"/registry/configmaps/default0").decode(),
}


@pytest.fixture
def cleanup():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def members(tmp_path, cleanup):
    if missing := [program for program in PROGRAMS if not shutil.which(program)]:
        pytest.fail(f"Not on PATH: {', '.join(missing)}. See tests/compat/README.md.", pytrace=False)
    switch = cleanup.enter_context(contextlib.closing(Switch()))
    machines = [cleanup.enter_context(contextlib.closing(Machine(tmp_path, name, switch))) for name in ADDRESSES]
    machines[0].init_phase("certs", "all")
    for machine in machines[1:]:
        machine.copy_etcd_ca(machines[0])
        for certificate in ["etcd-server", "etcd-peer", "etcd-healthcheck-client"]:
            machine.init_phase("certs", certificate)
    pods = []
    for machine in machines:
        machine.init_phase("etcd", "local")
        pods.append(pod := StaticPod(machine, "etcd", [os.environ["QUORATE"], "serve"]))
        pod.start()
        cleanup.callback(pod.kill)
    for pod in pods:
        pod.wait_for_probes()
    return pods


@pytest.fixture
def apiserver(members, cleanup):
    machine = members[0].machine
    machine.init_phase("control-plane", "apiserver")
    machine.init_phase("kubeconfig", "super-admin")
    pod = StaticPod(machine, "kube-apiserver", ["kube-apiserver"])

    # kubeadm lists only the local member. With all three, the API server is connected to the one that is killed.
    pod.command.remove("--etcd-servers=https://127.0.0.1:2379")
    pod.command.append("--etcd-servers=" + ",".join(f"https://{address}:2379" for address in ADDRESSES.values()))
    pod.start()
    cleanup.callback(pod.kill)
    pod.wait_for_probes()
    return pod


class ConfigMaps:
    """Changes config maps, and checks that a list and one long watch both reflect every change."""

    def __init__(self, machine, cleanup):
        self.kubectl, self.log = Kubectl(machine), machine.root.with_name("watch.log")
        self.values, self.events = {}, []
        until("default namespace", lambda: self.kubectl("get", "namespace", "default"))
        version = json.loads(self.kubectl("get", "--raw", CONFIGMAPS))["metadata"]["resourceVersion"]
        watch = machine.start(
            [*self.kubectl.command, "get", "--raw", f"{CONFIGMAPS}?watch=true&resourceVersion={version}"], self.log)
        cleanup.callback(watch.wait)
        cleanup.callback(watch.kill)

    def write(self, verb, event, names, value):
        items = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"value": value}}
                 for name in names]
        self.kubectl(verb, "--validate=false", "--filename=-",
                     stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        self.values.update(dict.fromkeys(names, value))
        self.events += [(event, name, value) for name in names]

    def change(self, stage):
        names = [f"{stage}-{number}" for number in range(BATCH)]
        self.write("create", "ADDED", names, "new")
        oldest = list(self.values)[:5]
        self.write("replace", "MODIFIED", oldest, stage)
        self.kubectl("delete", "configmap", oldest[0])
        self.events.append(("DELETED", oldest[0], self.values.pop(oldest[0])))

    def watched(self):
        events = map(json.loads, self.log.read_text().split("\n")[:-1])
        return [(event["type"], event["object"]["metadata"]["name"], event["object"]["data"]["value"])
                for event in events]

    def check(self, stage, members):
        listed = json.loads(self.kubectl("get", "configmaps", "--chunk-size=20", "--output=json"))["items"]
        assert {item["metadata"]["name"]: item["data"]["value"] for item in listed} == self.values
        until("watch events", lambda: len(self.watched()) >= len(self.events))
        assert self.watched() == self.events

        # The API server may serve lists from its cache, so ask the members too.
        versions = {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in listed}
        for member in members:
            stored = member.machine.call_etcd("kv/range", STORED)["kvs"]
            assert {base64.b64decode(kv["key"]).decode().split("/")[-1]: kv["mod_revision"]
                    for kv in stored} == versions
            member.wait_for_probes()
        print(f"\n  {stage}: {len(listed)} objects listed, {len(self.events)} events watched", end=" ")


def find_leader(members):
    def leads(member):
        status = member.machine.call_etcd("maintenance/status", {})
        return status["leader"] == status["header"]["member_id"]

    return until("leader", lambda: next(filter(leads, members)))


def test_kube_apiserver_survives_a_leader_kill(members, apiserver, cleanup):
    machine = apiserver.machine
    with pytest.raises(RuntimeError, match="curl exited"):
        machine.curl("--cacert", machine.root / ETCD_PKI / "ca.crt", "https://127.0.0.1:2379/version")

    objects = ConfigMaps(machine, cleanup)
    objects.change("before")
    objects.check("before the kill", members)

    leader = find_leader(members)
    survivors = [member for member in members if member is not leader]
    leader.kill()
    killed = time.monotonic()
    until("write", lambda: objects.kubectl("annotate", "--overwrite", "namespace", "default", "leader=killed"))
    print(f"\n  kubectl wrote again {time.monotonic() - killed:.1f} s after the kill", end=" ")
    objects.change("after")
    objects.check("after the kill", survivors)

    leader.start()
    leader.wait_for_probes()
    objects.change("restarted")
    objects.check("after the restart", members)
    apiserver.wait_for_probes()


def define_custom_resources(kubectl):
    """Uses the operators' own definitions if CRDS names a folder with them, and otherwise ones without a schema."""
    if folder := os.environ.get("CRDS"):
        kubectl("create", f"--filename={folder}")
    else:
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        for kind, group in [("Certificate", "cert-manager.io"), ("PodMonitor", "monitoring.coreos.com"),
                            ("PrometheusRule", "monitoring.coreos.com")]:
            kubectl("create", "--filename=-", stdin=json.dumps({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": f"{kind.lower()}s.{group}"},
                "spec": {
                    "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                    "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
                },
            }))
    until("custom resources", lambda: kubectl("get", "certificates,podmonitors,prometheusrules", "--output=json"))


def test_kube_apiserver_accepts_our_manifests_as_restricted_pods(apiserver):
    machine, kubectl = apiserver.machine, Kubectl(apiserver.machine)
    until("default namespace", lambda: kubectl("get", "namespace", "default"))
    kubectl("label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")
    define_custom_resources(kubectl)

    def apply(manifests):
        applied = kubectl("apply", "--validate=strict", "--warnings-as-errors", "--filename=-", stdin=manifests)
        assert len(applied.splitlines()) == manifests.count("\nkind: ")
        return applied

    def helm(verb, *flags):
        machine.run("env", f"HOME={machine.root}", "helm", verb, "store", CHART, kubectl.kubeconfig, *flags)

    apply(BEFORE_CHART.read_text())
    kubectl("set", "env", "statefulset/quorate", "QUORATE_INITIAL_CLUSTER_STATE=existing")
    assert " created" not in apply(MANIFEST.read_text())
    assert "QUORATE_INITIAL_CLUSTER_STATE=existing" in kubectl("set", "env", "statefulset/quorate", "--list")

    assert apply(render(ALL_VALUES, release="second")).count(" created\n") == 9

    helm("install")
    helm("upgrade", "--reset-then-reuse-values", "--set=replicas=5,bootstrap=false")
    secure = [ALL_VALUES, "--set=persistence.storageClass="]
    with pytest.raises(RuntimeError, match="cannot turn TLS on or off"):
        helm("upgrade", *secure)
    kubectl("create", "configmap", "store-quorate-maintenance")
    helm("upgrade", *secure)
