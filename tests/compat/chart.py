"""Renders the Helm chart."""

import subprocess

import yaml
from containers import ROOT

CHART, MANIFEST = ROOT / "deploy/helm/quorate", ROOT / "deploy/kubernetes.yaml"
BEFORE_CHART = ROOT / "tests/compat/kubernetes-before-chart.yaml"
ALL_VALUES = f"--values={ROOT}/tests/compat/all-values.yaml"
NAMESPACE = "shop"


def render(*flags, release="quorate", folder=None):
    done = subprocess.run(["helm", "template", release, CHART, f"--namespace={NAMESPACE}", *flags],
                          cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode:
        raise ValueError(done.stderr)
    return done.stdout


def by_kind(manifests):
    return {item["kind"]: item for item in yaml.safe_load_all(manifests)}
