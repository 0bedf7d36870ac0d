# Runs stages of .ci/run on Linux, for the other workflows.
name: stages

on:
  workflow_call:
    inputs:
      stages:
        description: A JSON array. Each element names the stages for one machine.
        type: string
        required: true
      seeds-parts:
        description: A JSON array of values for SEEDS_PART. Each gets its own machine.
        type: string
        default: '["1/1"]'

permissions:
  contents: read

jobs:
  run:
    strategy:
      fail-fast: false
      matrix:
        stages: ${{ fromJSON(inputs.stages) }}
        seeds-part: ${{ fromJSON(inputs.seeds-parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade check builds the previous release.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Run the stages as root, which some system tests need
        run: sudo -E env "PATH=$PATH" xargs .ci/run <<<"$STAGES"
        env:
          STAGES: ${{ matrix.stages }}
          SEEDS_PART: ${{ matrix.seeds-part }}
      - run: sudo chown -R "$USER" artifacts
        if: failure()
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs ${{ matrix.stages }} ${{ strategy.job-index }}
          path: |
            artifacts/**/*.log
            artifacts/**/*.trx
            artifacts/soak/*.html
            artifacts/fuzz
