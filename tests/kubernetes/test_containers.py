"""The image's default command and compose.yaml, on podman."""

import subprocess
from pathlib import Path

import pytest
from commands import LOGS, ROOT, TIMEOUT_SECONDS, run, until

SOCKET = Path("/run/podman.sock")
COMPOSE = ["env", f"DOCKER_HOST=unix://{SOCKET}", "docker-compose", "--file", ROOT / "deploy/compose.yaml"]

# Without systemd, podman has no timer for health checks.
HEALTH_CHECKS = "while sleep 3; do podman ps --quiet | xargs -r -n 1 podman healthcheck run; done"


@pytest.fixture
def compose(image_tag):
    with (LOGS / "podman.log").open("a") as file:
        processes = [subprocess.Popen(command, stdout=file, stderr=file) for command in [
            ["podman", "system", "service", "--time=0", f"unix://{SOCKET}"], ["sh", "-c", HEALTH_CHECKS]]]
    try:
        until("podman", SOCKET.exists)
        yield lambda *arguments: run(*COMPOSE, *arguments)
        run(*COMPOSE, "logs")
        run(*COMPOSE, "down", "--volumes")
    finally:
        for process in processes:
            process.terminate()
            process.wait(TIMEOUT_SECONDS)


def test_the_image_serves_other_hosts_by_default(image_tag):
    run("podman", "run", "--detach", "--name=single", "--pull=never", "--publish=127.0.0.1:2379:2379",
        "--volume=quorate:/var/lib/quorate", f"quorate:{image_tag}")
    try:
        assert run("quorate", "put", "color", "green", "--wait=1m") == "OK\n"
    finally:
        run("podman", "logs", "single")
        run("podman", "rm", "--force", "single")


def test_the_compose_file_forms_a_cluster_that_keeps_its_data(compose):
    compose("up", "--wait")
    run("quorate", "put", "color", "green")

    compose("down")
    compose("up", "--wait")

    for port in [2379, 22379, 32379]:
        assert run("quorate", "get", "color", "--print-value-only", f"--endpoints=127.0.0.1:{port}") == "green\n"
