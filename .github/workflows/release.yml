# Builds the packages, images and chart from a tag such as v0.3.0, and attaches them to a draft release.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  packages:
    runs-on: ubuntu-24.04
    # The native executable needs the builder's glibc or a newer one, and it must run on Debian 12.
    container: buildpack-deps:bookworm
    timeout-minutes: 60
    env:
      TreatWarningsAsErrors: "true"
      DOTNET_NOLOGO: "1"
      DOTNET_CLI_TELEMETRY_OPTOUT: "1"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - uses: azure/setup-helm@v4
      - name: Let git read a checkout that the container's user does not own
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Build the chart, and check that the tag matches the version
        run: |
          deploy/helm/generate.sh --check
          helm lint --strict deploy/helm/quorate
          helm package deploy/helm/quorate --destination artifacts/release
          if [ ! -e "artifacts/release/quorate-${GITHUB_REF_NAME#v}.tgz" ]; then
            echo "::error::The tag $GITHUB_REF_NAME does not match the version in Directory.Build.props."
            exit 1
          fi
      - run: .ci/run unit
      - run: dotnet pack -c Release -o artifacts/release
      - run: dotnet run eng/package.cs
      - run: cp artifacts/package/*.{deb,tar.gz,zip} deploy/kubernetes.yaml artifacts/release
      - run: gzip <artifacts/package/aot/quorate.dbg >artifacts/release/quorate.dbg.gz
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/release
          if-no-files-found: error

  image:
    needs: packages
    strategy:
      matrix:
        include:
          - {os: ubuntu-24.04, target: linux-x64}
          - {os: ubuntu-24.04-arm, target: linux-arm64}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: packages
          path: artifacts/release
      - name: Build the image from the archive
        env:
          TARGET: ${{ matrix.target }}
        run: |
          version=${GITHUB_REF_NAME#v}
          tar -xzf "artifacts/release/quorate-$version-$TARGET.tar.gz" -C artifacts
          docker build -f deploy/Containerfile -t "quorate:$version" "artifacts/quorate-$version-$TARGET"
          docker run --rm --read-only "quorate:$version" --version
          docker save "quorate:$version" | gzip >"artifacts/quorate-image-$version-$TARGET.tar.gz"
      - uses: actions/upload-artifact@v4
        with:
          name: image-${{ matrix.target }}
          path: artifacts/quorate-image-*
          if-no-files-found: error

  release:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          merge-multiple: true
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum -- * >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Quorate ${GITHUB_REF_NAME#v}" \
            --notes "See CHANGELOG.md." ./*
