"""What the Helm chart renders and rejects. test_kubernetes.py runs its pods."""

import json
import subprocess

import pytest
from chart import ALL_VALUES, BEFORE_CHART, MANIFEST, by_kind, render


@pytest.mark.parametrize(("values", "message"), [
    ("tls.enabled=true", "enabled"),
    ("replicas=1", "Lower initialMembers"),
    ("fullnameOverride=a.b", "DNS label"),
    ("tls.clientCertAuth=true", "needs tls.existingSecret"),
    ("tls.existingSecret=a,tls.certManager.issuerRef.name=b", "only one"),
    ("prometheusRule.enabled=true", "needs podMonitor"),
    ("restore.from=s3://backups/prod/,restore.deadline=2020-01-01T00:00:00Z", "restore.from"),
    ("restore.from=s3://backups/one.db", "within the next 24 hours"),
    ("restore.from=s3://backups/one.db,restore.deadline=2999-01-01T00:00:00Z", "within the next 24 hours"),
])
def test_invalid_values_are_rejected(values, message):
    with pytest.raises(ValueError, match=message):
        render("--set", values)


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
