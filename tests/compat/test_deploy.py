"""The files in deploy/, without a container engine: their commands and probes run in network namespaces."""

import contextlib
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from cluster import until
from kubeadm import ADDRESSES, Namespace, Switch

DEPLOY = Path(__file__).parents[2] / "deploy"


class Container(Namespace):
    """A host with its own /etc/hosts, and a volume at /var/lib/quorate."""

    def __init__(self, folder, switch, link, hosts):
        super().__init__(switch)
        switch.connect(self, link)
        self.folder, self.address, self.process = folder / link, ADDRESSES[link], None
        (self.folder / "lib/quorate").mkdir(parents=True)
        (self.folder / "hosts").write_text(hosts)

    def serve(self, arguments, variables):
        mounts = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/lib" /var/lib && exec env "$@"'
        self.process = self.start(
            ["unshare", "--mount", "sh", "-c", mounts, self.folder,
             *(f"{name}={value}" for name, value in variables.items()), os.environ["QUORATE"], *arguments],
            self.folder / "log")

    def quorate(self, *arguments):
        return self.run(os.environ["QUORATE"], *arguments, "--wait=60s", "--command-timeout=60s")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def close(self):
        self.kill()
        super().close()


@pytest.fixture
def containers(tmp_path):
    """Returns a function that creates a container for each host name."""
    with contextlib.ExitStack() as stack:
        def create(names):
            switch = stack.enter_context(contextlib.closing(Switch()))
            hosts = "127.0.0.1 localhost\n" + "".join(f"{ip} {name}\n" for ip, name in zip(ADDRESSES.values(), names))
            return [stack.enter_context(contextlib.closing(Container(tmp_path, switch, link, hosts)))
                    for link, _ in zip(ADDRESSES, names)]

        yield create


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda reference: variables[reference[1]], text)


def test_the_image_serves_other_hosts_by_default(containers):
    instructions = (DEPLOY / "Containerfile").read_text().replace("\\\n", "")
    node, client = containers(["node", "client"])

    node.serve(json.loads(re.search(r"^CMD (.*)", instructions, re.MULTILINE)[1]), {})

    assert client.quorate("put", "color", "green", f"--endpoints={node.address}:2379") == "OK\n"


def test_the_compose_file_forms_a_healthy_cluster(containers):
    assert shutil.which("docker-compose"), "docker-compose is not on PATH. See tests/compat/README.md."
    config = subprocess.check_output(["docker-compose", "--file", DEPLOY / "compose.yaml", "config", "--format=json"])
    services = json.loads(config)["services"]
    nodes = containers(services)

    for node, service in zip(nodes, services.values(), strict=True):
        node.serve(service["command"], service["environment"])

    for node, service in zip(nodes, services.values()):
        assert service["healthcheck"]["test"][:2] == ["CMD", "quorate"]
        check = [os.environ["QUORATE"], *service["healthcheck"]["test"][2:]]
        until("health", lambda node=node, check=check: node.run(*check) is not None)
    nodes[0].quorate("put", "color", "green")
    assert nodes[2].quorate("get", "color", "--print-value-only") == "green\n"


def test_the_stateful_set_bootstraps_and_its_probes_follow_the_quorum(containers):
    manifests = yaml.safe_load_all((DEPLOY / "kubernetes.yaml").read_text())
    stateful_set = next(item for item in manifests if item["kind"] == "StatefulSet")
    (spec,) = stateful_set["spec"]["template"]["spec"]["containers"]
    names = [f"{stateful_set['metadata']['name']}-{index}" for index in range(stateful_set["spec"]["replicas"])]
    pods = containers([f"{name}.{stateful_set['spec']['serviceName']}.shop.svc" for name in names])

    def start(index):
        fields, variables = {"metadata.name": names[index], "metadata.namespace": "shop"}, {}
        for item in spec["env"]:
            source = item.get("valueFrom", {}).get("fieldRef")
            variables[item["name"]] = fields[source["fieldPath"]] if source else expand(item["value"], variables)
        pods[index].serve([expand(argument, variables) for argument in spec["args"]], variables)

    def passes(pod, kind):
        probe = spec[f"{kind}Probe"]
        port = next(port["containerPort"] for port in spec["ports"] if port["name"] == probe["httpGet"]["port"])
        url = f"http://{pod.address}:{port}{probe['httpGet']['path']}"
        with contextlib.suppress(RuntimeError):
            return bool(pod.run("curl", "--disable", "-sf", "--max-time", str(probe["timeoutSeconds"]), url))
        return False

    def wait_for(kind, among):
        for pod in among:
            until(f"{kind} of {pod.address}", lambda pod=pod: passes(pod, kind), interval=0.5)

    start(0)
    wait_for("startup", pods[:1])
    assert passes(pods[0], "liveness") and not passes(pods[0], "readiness")

    start(1)
    start(2)
    wait_for("readiness", pods)
    pods[0].quorate("put", "color", "green")

    pods[0].kill()
    pods[1].kill()
    until("loss of readiness", lambda: not passes(pods[2], "readiness"))
    assert passes(pods[2], "liveness")

    start(0)
    start(1)
    wait_for("readiness", pods)
    assert pods[1].quorate("get", "color", "--print-value-only") == "green\n"

    # The guide's procedure for a lost volume.
    pods[2].kill()
    shutil.rmtree(pods[2].folder / "lib/quorate/data")
    start(2)
    wait_for("startup", pods[2:])
    pods[0].quorate("member", "replace", "quorate-2", "--peer-urls", "http://quorate-2.quorate-peers.shop.svc:2380")
    wait_for("readiness", pods)
    assert pods[2].quorate("get", "color", "--print-value-only") == "green\n"
