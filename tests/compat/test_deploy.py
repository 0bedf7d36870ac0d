"""The container files in deploy/, without a container engine: their commands run in network namespaces."""

import json
import os
import re
import shutil
import subprocess

from cluster import until
from containers import ROOT

DEPLOY = ROOT / "deploy"


def test_the_image_serves_other_hosts_by_default(network):
    instructions = (DEPLOY / "Containerfile").read_text().replace("\\\n", "")
    node, client = network.add("node"), network.add("client")

    node.serve(json.loads(re.search(r"^CMD (.*)", instructions, re.MULTILINE)[1]), {})

    assert client.quorate("put", "color", "green", f"--endpoints={node.address}:2379") == "OK\n"


def test_the_compose_file_forms_a_healthy_cluster(network):
    assert shutil.which("docker-compose"), "docker-compose is not on PATH. See tests/compat/README.md."
    config = subprocess.check_output(["docker-compose", "--file", DEPLOY / "compose.yaml", "config", "--format=json"])
    services = json.loads(config)["services"]
    nodes = [network.add(name) for name in services]

    for node, service in zip(nodes, services.values(), strict=True):
        node.serve(service["command"], service["environment"])

    for node, service in zip(nodes, services.values()):
        assert service["healthcheck"]["test"][:2] == ["CMD", "quorate"]
        check = [os.environ["QUORATE"], *service["healthcheck"]["test"][2:]]
        until("health", lambda node=node, check=check: node.run(*check) is not None)
    nodes[0].quorate("put", "color", "green")
    assert nodes[2].quorate("get", "color", "--print-value-only") == "green\n"
