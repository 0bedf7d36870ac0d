"""These tests run on the node that node/run starts. Use `.ci/run kubernetes`."""

import re
import shutil
import socket
from collections.abc import Iterator
from pathlib import Path

import images
import pytest
from commands import ROOT, log
from release import Release

NAMESPACE_LENGTH_MAX = 63


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--previous-deploy", type=Path, help="the folder deploy of the previous release")
    parser.addoption("--previous-executable", type=Path, help="the executable of the previous release")


def pytest_sessionstart() -> None:
    # Anywhere else, kubectl could lead to a real cluster.
    if socket.gethostname() != "node" or shutil.which("kubectl") != "/run/node/conda/bin/kubectl":
        raise pytest.UsageError("These tests need their own Kubernetes. Run .ci/run kubernetes.")


def pytest_runtest_setup(item: pytest.Item) -> None:
    log(f"==== {item.name}")


@pytest.fixture(scope="session")
def image_tag() -> str:
    """Builds this version's image, with the tag that the chart uses by default."""
    tag = re.findall(r"^appVersion: (.+)", (ROOT / "deploy/helm/quorate/Chart.yaml").read_text(), re.MULTILINE)[0]
    images.build(ROOT / "deploy/Containerfile", Path("/run/node/bin/quorate"), tag)
    return tag


@pytest.fixture(scope="session")
def previous_deploy(pytestconfig: pytest.Config) -> Path:
    """Builds quorate:previous, and returns the deployment files of that release."""
    deploy = pytestconfig.getoption("--previous-deploy")
    images.build(deploy / "Containerfile", pytestconfig.getoption("--previous-executable"), "previous")
    return deploy


@pytest.fixture
def release(request: pytest.FixtureRequest, tmp_path: Path, image_tag: str) -> Iterator[Release]:
    """A release that is not yet installed. The namespace, and so the pods' logs, are named after the test."""
    name = re.sub("[^a-z0-9]+", "-", request.node.name.removeprefix("test_"))
    created = Release(name[:NAMESPACE_LENGTH_MAX].strip("-"), tmp_path)
    yield created
    created.delete()
    assert not created.restarted_containers()
    assert not created.crashed_containers()
