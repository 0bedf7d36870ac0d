import contextlib
import os
import subprocess

import pytest

from cluster import Cluster
from containers import Network
from processes import check_exits


def pytest_addoption(parser):
    parser.addoption(
        "--server", choices=["quorate", "etcd"], default="quorate",
        help="what the clients talk to; etcd tells a fault of a client from one of ours")


@pytest.fixture(scope="session", autouse=True)
def built():
    """The launcher builds at its first call, which may take longer than a cluster is waited for."""
    subprocess.run([os.environ["QUORATE"], "--version"], check=True, stdout=subprocess.DEVNULL)


@pytest.fixture(autouse=True)
def no_unexpected_exit():
    yield
    check_exits()


@pytest.fixture
def network(tmp_path):
    with contextlib.closing(Network(tmp_path)) as created:
        yield created


@pytest.fixture
def cluster(request, tmp_path):
    with Cluster(tmp_path, request.config.getoption("--server")) as started:
        yield started
