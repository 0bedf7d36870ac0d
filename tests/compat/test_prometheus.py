"""A real Prometheus scrapes three members, and alerts as it does for etcd."""

import json
import subprocess
import urllib.parse
import urllib.request

import pytest

from cluster import free_port, get_json, until

# What etcd's dashboard and alert rules ask for.
SERIES = """
    etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_committed_total
    etcd_server_proposals_applied_total etcd_server_proposals_pending etcd_server_proposals_failed_total
    etcd_disk_wal_fsync_duration_seconds_bucket etcd_disk_backend_commit_duration_seconds_bucket
    etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes etcd_server_quota_backend_bytes
    etcd_network_peer_round_trip_time_seconds_bucket etcd_network_peer_sent_failures_total
    etcd_network_peer_sent_bytes_total>0 etcd_network_peer_received_bytes_total>0
    etcd_network_client_grpc_sent_bytes_total>0 etcd_network_client_grpc_received_bytes_total>0
    grpc_server_started_total>0 grpc_server_handled_total>0 grpc_server_handling_seconds_bucket>0
    process_resident_memory_bytes>0
""".split()

# etcd's own rule waits for a minute.
NO_LEADER = {"alert": "etcdNoLeader", "expr": 'etcd_server_has_leader{job=~".*etcd.*"} == 0', "for": "3s"}
FIRING = 'ALERTS{alertname="etcdNoLeader",alertstate="firing"}'


@pytest.fixture
def instances_with(cluster, tmp_path):
    """Asks Prometheus for which members a query has a result."""
    address, config = f"127.0.0.1:{free_port()}", tmp_path / "prometheus.yml"
    targets = [member.address for member in cluster.members]
    (tmp_path / "rules.yml").write_text(json.dumps({"groups": [{"name": "etcd", "rules": [NO_LEADER]}]}))
    config.write_text(json.dumps({
        "global": {"scrape_interval": "2s", "evaluation_interval": "1s"},
        "rule_files": ["rules.yml"],
        "scrape_configs": [{"job_name": "etcd", "static_configs": [{"targets": targets}]}],
    }))

    def ask(query):
        answer = get_json(f"http://{address}/api/v1/query?query={urllib.parse.quote(query)}")
        return {series["metric"]["instance"] for series in answer["data"]["result"]}

    command = [
        "prometheus", f"--config.file={config}", f"--storage.tsdb.path={tmp_path / 'series'}",
        f"--web.listen-address={address}",
    ]
    with (tmp_path / "prometheus.log").open("w") as log, subprocess.Popen(command, stderr=log) as process:
        yield ask
        process.kill()


def test_members_are_scraped_and_no_leader_fires_while_there_is_none(cluster, instances_with):
    everybody = {member.address for member in cluster.members}
    for member in cluster.members:
        with member.client() as client:
            until("put", lambda: client.put("scraped", member.name))
        until("readiness", lambda: urllib.request.urlopen(f"{member.url}/readyz", timeout=30).read())
        page = urllib.request.urlopen(f"{member.url}/metrics", timeout=30).read()
        subprocess.run(["promtool", "check", "metrics"], input=page, check=True)

    for series in SERIES:
        until(f"{series} of all members", lambda: instances_with(series) == everybody)
    until("single leader", lambda: len(instances_with("etcd_server_is_leader == 1")) == 1)
    until("silence of the alert", lambda: not instances_with(FIRING))

    survivor, *others = cluster.members
    for member in others:
        member.kill()
    until("alert", lambda: instances_with(FIRING) == {survivor.address})
    until("failure to send", lambda: instances_with("rate(etcd_network_peer_sent_failures_total[10s]) > 0.01"))

    others[0].start()
    until("end of the alert", lambda: not instances_with(FIRING))
