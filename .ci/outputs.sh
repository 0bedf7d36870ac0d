# shellcheck shell=bash
# The build outputs that stages share. Each is reused while its inputs are unchanged. Test results are never reused.
product=(src Directory.* global.json)
native=$PWD/artifacts/package/aot/quorate
feed=$PWD/artifacts/package/nuget
release_build=$PWD/artifacts/package/work/build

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

# Runs a command that compiles. The compilers allocate a lot, so they get a generation 0 of 256 MiB, and they JIT a lot,
# so the runtime does not remap each page of code. Programs under test must not inherit these settings.
compile() {
  DOTNET_GCgen0size=10000000 DOTNET_GCDynamicAdaptationMode=0 DOTNET_gcConcurrent=0 DOTNET_EnableWriteXorExecute=0 "$@"
}

# MSBuild decides by itself which projects are up to date. If the build fails, .ci/run starts no more stages.
build_once() {
  [ ! -e "$RUN_DIR/build-failed" ] || fail "the build has failed in another stage"
  if [ ! -e "$RUN_DIR/built" ]; then
    step "restore, locked, and build"
    : >"$RUN_DIR/build-failed"
    compile dotnet restore --locked-mode -v quiet
    compile dotnet build --no-restore --nologo -v quiet
    mv "$RUN_DIR/build-failed" "$RUN_DIR/built"
  fi
}

need_build() {
  exclusively debug build_once
}

# Runs a Release build. Its version names the last commit that changed the product, so that other commits cause no
# compilation. The executable, the packages and the launcher share the libraries in $release_build, and take turns.
release() {
  SourceRevisionId=$(git log -1 --format=%H -- "${product[@]}") compile "$@"
}

publish() {
  install_missing from_debian gcc objcopy:binutils
  [ -e /usr/include/stdio.h ] || exclusively install from_debian libc6-dev
  release dotnet run eng/package.cs -- aot
}

need_native() {
  exclusively release reuse publish "$native" "$native.dbg" -- "${product[@]}" eng/package.cs eng/method-order.txt
}

need_launcher() {
  ArtifactsPath=$release_build exclusively release release ./quorate --version
}

pack() {
  rm -rf "$feed" "$release_build/package"
  release dotnet pack -c Release -o "$feed" -warnaserror --artifacts-path "$release_build" -v quiet
  for project in {tests,bench}/*/*.csproj; do
    [ ! -e "$release_build/bin/$(basename "$project" .csproj)" ] || fail "dotnet pack built $project"
  done
}

need_feed() {
  exclusively release reuse pack "$feed" -- "${product[@]}" Quorate.slnx
}
