"""What the Helm chart renders and rejects. test_kubernetes.py runs its pods."""

import json
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from chart import ALL_VALUES, BEFORE_CHART, MANIFEST, NAMESPACE, by_kind, render


@pytest.mark.parametrize(("values", "message"), [
    ("tls.enabled=true", "enabled"),
    ("replicas=1", "lose its quorum unless you remove members first"),
    ("fullnameOverride=a.b", "DNS label"),
    ("tls.clientCertAuth=true", "needs tls.existingSecret"),
    ("tls.existingSecret=a,tls.certManager.issuerRef.name=b", "only one"),
    ("prometheusRule.enabled=true", "needs podMonitor"),
    ("restore.from=s3://backups/prod/,restore.deadline=2020-01-01T00:00:00Z", "restore.from"),
    ("restore.from=s3://backups/one.db.gpg,restore.deadline=2020-01-01T00:00:00Z", "needs backup.keySecret"),
    ("restore.from=s3://backups/one.db", "within the next 24 hours"),
    ("restore.from=s3://backups/one.db,restore.deadline=2999-01-01T00:00:00Z", "within the next 24 hours"),
])
def test_invalid_values_are_rejected(values, message):
    with pytest.raises(ValueError, match=message):
        render("--set", values)


def resources(version, *kinds):
    return {"groupVersion": version,
            "resources": [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in kinds]}


@pytest.fixture
def upgrade():
    """Renders the chart against a fake API server that has a release with the given readiness of each pod."""
    objects = {
        "/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"},
        "/api": {"versions": ["v1"]},
        "/apis": {"groups": [{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]}]},
        "/api/v1": resources("v1", "Pod", "Service", "ServiceAccount", "ConfigMap"),
        "/apis/apps/v1": resources("apps/v1", "StatefulSet"),
    }

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            found = objects.get(self.path.split("?")[0])
            self.send_response(200 if found else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(found).encode() if found else b"")

    def run(readiness, values):
        objects[f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/quorate"] = by_kind(
            render("--set", f"replicas={len(readiness)}"))["StatefulSet"]
        for index, ready in enumerate(readiness):
            if ready is not None:
                conditions = [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": str(ready)}]
                objects[f"/api/v1/namespaces/{NAMESPACE}/pods/quorate-{index}"] = {
                    "apiVersion": "v1", "kind": "Pod", "status": {"conditions": conditions}}
        return render("--is-upgrade", "--dry-run=server", "--disable-openapi-validation", "--kubeconfig=/dev/null",
                      f"--kube-apiserver=http://127.0.0.1:{server.server_port}",
                      "--set", f"networkPolicy.enabled=false,podDisruptionBudget.enabled=false,{values}")

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield run
        server.shutdown()


@pytest.mark.parametrize(("readiness", "values", "member"), [
    ([True] * 5, "replicas=3", "quorate-3"),
    ([True, True, True, False, True], "replicas=3", "quorate-4"),
    ([True] * 3, "replicas=1,initialMembers=1", "quorate-1"),
])
def test_an_upgrade_that_stops_a_member_is_rejected(upgrade, readiness, values, member):
    with pytest.raises(ValueError, match=f"would stop {member}, which is still a member"):
        upgrade(readiness, values)


@pytest.mark.parametrize(("readiness", "values"), [
    ([True] * 5, "replicas=5"),
    ([True] * 3, "replicas=5"),
    ([True] * 3, "replicas=3,initialMembers=1"),
    ([True] * 3, "replicas=0"),
    ([True, True, True, False, None], "replicas=3"),
])
def test_other_upgrades_are_accepted(upgrade, readiness, values):
    upgrade(readiness, values)


def pod_spec(*flags):
    return by_kind(render(*flags))["StatefulSet"]["spec"]["template"]["spec"]


def test_every_container_gets_the_backup_key():
    pod = pod_spec(ALL_VALUES)
    containers = pod["containers"] + pod["initContainers"]

    assert {"name": "backup-key", "secret": {"secretName": "backup-key"}} in pod["volumes"]
    assert [container["name"] for container in containers] == ["quorate", "maintenance", "restore"]
    for container in containers:
        folder = next(mount["mountPath"] for mount in container["volumeMounts"] if mount["name"] == "backup-key")
        assert {"name": "QUORATE_BACKUP_KEY_FILE", "value": f"{folder}/prod.key"} in container["env"]


# null removes the value, as `helm upgrade --reuse-values` from an older chart does.
@pytest.mark.parametrize(("value", "command", "grace_period"), [
    ("null", ["sleep", "3"], 33), ("45", ["sleep", "45"], 75), ("0", None, 30),
])
def test_the_shutdown_delay_extends_the_grace_period(value, command, grace_period):
    pod = pod_spec("--set", f"shutdownDelaySeconds={value}")

    assert pod["containers"][0].get("lifecycle") == (command and {"preStop": {"exec": {"command": command}}})
    assert pod["terminationGracePeriodSeconds"] == grace_period


@pytest.mark.parametrize("path", ["/other", "/tmp", "/tmp/", "/etc/hosts"])
def test_an_extra_mount_replaces_the_charts_own(path):
    pod = pod_spec(ALL_VALUES, "--set-json", f"extraVolumeMounts={json.dumps([{'name': 'own', 'mountPath': path}])}")

    for container in pod["containers"] + pod["initContainers"]:
        paths = [mount["mountPath"].rstrip("/") for mount in container["volumeMounts"]]
        assert paths.count(path.rstrip("/")) == paths.count("/tmp") == 1


def test_scaling_restarts_no_pod():
    small, grown = (by_kind(render("--set", f"initialMembers=1,replicas={size}"))["StatefulSet"] for size in [1, 3])

    assert grown["spec"]["template"] == small["spec"]["template"]


def test_the_manifest_changes_only_the_pod_template_of_an_existing_stateful_set():
    old, new = (by_kind(file.read_text())["StatefulSet"] for file in [BEFORE_CHART, MANIFEST])
    del old["spec"]["template"]["spec"], new["spec"]["template"]["spec"]

    assert new == old


def test_the_alerts_of_a_release_cover_only_its_own_job(tmp_path):
    objects = by_kind(render(ALL_VALUES))
    own = objects["PodMonitor"]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]

    def with_full_disks(jobs, alert):
        return {
            "interval": "1m",
            "input_series": [{"series": f'{name}{{job="{job}"}}', "values": "1x10"}
                             for job in jobs for name in ["up", "quorate_storage_full"]],
            "promql_expr_test": [{
                "expr": 'count by (alertname, job) (ALERTS{alertstate="firing"})', "eval_time": "10m",
                "exp_samples": [{"labels": f'{{alertname="{alert}", job="{own}"}}', "value": 1}],
            }],
        }

    (tmp_path / "rules.json").write_text(json.dumps(objects["PrometheusRule"]["spec"]))
    (tmp_path / "test.json").write_text(json.dumps({"rule_files": ["rules.json"], "tests": [
        with_full_disks([own, "other/quorate"], "QuorateDiskFull"),
        with_full_disks(["other/quorate"], "QuorateClusterMissing"),
    ]}))
    subprocess.run(["promtool", "test", "rules", "test.json"], cwd=tmp_path, check=True)
