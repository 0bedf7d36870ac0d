#!/usr/bin/env bash
# Generates deploy/kubernetes.yaml from the chart, and copies the version and the alert rules into the chart.
#
# usage: deploy/helm/generate.sh [--check]        --check changes nothing, and fails if a file is outdated
set -eu -o pipefail
mode=$*
[[ $mode =~ ^(--check)?$ ]] || { echo "usage: $0 [--check]" >&2; exit 2; }
cd "$(dirname "$0")/../.."
chart=deploy/helm/quorate

# usage: update FILE COMMAND...
update() {
  local text
  text=$("${@:2}")
  if [ -z "$mode" ]; then
    printf '%s\n' "$text" >"$1"
  elif ! diff -u "$1" - <<<"$text"; then
    echo "$1 is outdated: run deploy/helm/generate.sh" >&2
    exit 1
  fi
}

alerts() {
  echo "# Copied from deploy/monitoring/alerts.yaml by deploy/helm/generate.sh."
  grep -v '^#' deploy/monitoring/alerts.yaml
}

# These pods use the namespace's default service account, which may hold their image pull secrets.
manifest() {
  cat <<HEADER
# Generated from $chart by deploy/helm/generate.sh.
# A three-member cluster for any namespace. Clients connect to http://quorate:2379.
# Set both images to one that you have built from the Containerfile and pushed. Then:
#
#   kubectl apply -f deploy/kubernetes.yaml
HEADER
  helm template quorate "$chart" --set serviceAccount.create=false | sed '/^# Source: /d; /^ *$/d'
}

version=$(sed -En 's/.*<Version(Prefix|Suffix)>(.+)<.*/\2/p' Directory.Build.props | paste -sd -)
update "$chart/Chart.yaml" sed -E "s/^(version|appVersion):.*/\1: $version/" "$chart/Chart.yaml"
update "$chart/files/alerts.yaml" alerts
update deploy/kubernetes.yaml manifest
