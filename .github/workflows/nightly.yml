# Runs the stages in .ci/nightly, each on its own machine. The stage kubernetes needs cgroup v1, which these lack.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    uses: ./.github/workflows/stages.yml
    with:
      stages: >-
        ["archives", "laptop", "wine", "mutants", "fuzz", "timing", "prefix", "full-dashboard", "long-faults",
        "frequent-gc", "clients", "bench", "instructions"]

  # As a whole, this stage can take longer than the six hours that a job may run.
  seeds:
    uses: ./.github/workflows/stages.yml
    with:
      stages: '["seeds"]'
      seeds-parts: '["1/4", "2/4", "3/4", "4/4"]'
