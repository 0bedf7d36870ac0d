"""etcd3 from npm; what it does is in node_client.js."""

import subprocess
from pathlib import Path

from cluster import PATIENCE


def test_npm_etcd3(cluster):
    script = Path(__file__).with_name("node_client.js")
    urls = [member.url for member in cluster.members]
    victim = cluster.leader().process
    victim.may_exit = True

    subprocess.run(["node", script, str(victim.pid), *urls], check=True, timeout=3 * PATIENCE)
