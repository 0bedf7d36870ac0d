# shellcheck shell=bash
# The build outputs that stages share. Each is reused while its inputs are unchanged. Test results are never reused.
product=(src Directory.* global.json)
native=$PWD/artifacts/package/aot/quorate
feed=$PWD/artifacts/package/nuget

fingerprint() {
  dotnet --version
  find "$@" \( -name bin -o -name obj \) -prune -o -type f -exec sha256sum {} + 2>&1 | LC_ALL=C sort
}

# usage: reuse FUNCTION OUTPUT... -- INPUT...
# Calls a function unless it has succeeded before, and neither its inputs nor its outputs have changed since.
reuse() {
  local name=$1 stamp=artifacts/ci/$1.stamp outputs=() inputs
  shift
  while [ "$1" != -- ]; do outputs+=("$1") && shift; done
  inputs=$(fingerprint .ci/outputs.sh "${@:2}")
  if cmp -s "$stamp" <(echo "$inputs" && fingerprint "${outputs[@]}"); then
    step "$name: reused"
  else
    step "$name"
    rm -f "$stamp"
    "$name"
    { echo "$inputs" && fingerprint "${outputs[@]}"; } >"$stamp"
  fi
}

# MSBuild decides by itself which projects are up to date. If the build fails, .ci/run starts no more stages.
need_build() {
  if [ ! -e "$RUN_DIR/built" ]; then
    step "restore, locked, and build"
    : >"$RUN_DIR/build-failed"
    dotnet restore --locked-mode -v quiet
    dotnet build --no-restore --nologo -v quiet
    mv "$RUN_DIR/build-failed" "$RUN_DIR/built"
  fi
}

# Runs a release build without the analyzers, which the build stage has run. Its version names the last commit that
# changed the product, so that other commits cause no compilation.
release() {
  RunAnalyzers=false SourceRevisionId=$(git log -1 --format=%H -- "${product[@]}") dotnet "$@"
}

publish() {
  install_missing from_debian gcc objcopy:binutils
  [ -e /usr/include/stdio.h ] || from_debian libc6-dev
  rm -rf artifacts/package/linux
  release run eng/package.cs -- aot server linux-x64
  mkdir artifacts/package/linux
  mv artifacts/package/*-linux-x64.tar.gz artifacts/package/linux
}

need_native() {
  reuse publish "$native" artifacts/package/{server,linux} -- "${product[@]}" eng/package.cs README.md LICENSE
}

# This shares the compiled libraries with eng/package.cs.
pack() {
  local build=$PWD/artifacts/package/work/build
  rm -rf "$feed" "$build/package"
  release pack -c Release -o "$feed" -warnaserror --artifacts-path "$build" -v quiet
  for project in {tests,bench}/*/*.csproj; do
    [ ! -e "$build/bin/$(basename "$project" .csproj)" ] || fail "dotnet pack built $project"
  done
}

need_feed() {
  reuse pack "$feed" -- "${product[@]}" Quorate.slnx
}
