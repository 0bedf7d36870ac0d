# Runs the stages in .ci/nightly, each on its own machine.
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
        ["archives", "laptop", "wine", "seeds", "mutants", "fuzz", "timing", "prefix", "full-dashboard", "long-faults",
        "frequent-gc", "clients", "bench", "instructions"]
