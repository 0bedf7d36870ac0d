# shellcheck shell=bash
# Installs the programs that a stage needs, from Debian's or Ubuntu's packages and from conda-forge.
tools=$PWD/artifacts/tools
PATH=$PATH:$tools/bin

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo -n "$@"; fi
}

apt_get() {
  command -v apt-get >/dev/null || fail "this stage needs Debian or Ubuntu, or these packages: ${*:2}"
  [ -e "$RUN_DIR/apt-updated" ] || as_root apt-get update -q
  : >"$RUN_DIR/apt-updated"
  case $1 in
    install) as_root env DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends "$@" ;;
    *) apt-get -q -o APT::Sandbox::User= "$@" ;;
  esac
}

# usage: install_missing INSTALLER PROGRAM[:PACKAGE]...
install_missing() {
  local tool
  for tool in "${@:2}"; do
    command -v "${tool%:*}" >/dev/null || exclusively install install_still_missing "$@"
  done
}

# Another stage may have installed the programs while this one waited for the lock.
install_still_missing() {
  local tool packages=()
  for tool in "${@:2}"; do
    command -v "${tool%:*}" >/dev/null || packages+=("${tool#*:}")
  done
  [ "${#packages[@]}" -eq 0 ] || "$1" "${packages[@]}"
}

from_debian() {
  apt_get install "$@"
}

# Installing a server's package would start a service. The benchmarks also look for etcd in artifacts/etcd.
unpacked_from_debian() {
  local package
  mkdir -p "$tools/bin"
  (cd "$RUN_DIR" && apt_get download "$@")
  for package in "$@"; do
    dpkg-deb -x "$RUN_DIR/$package"_*.deb "artifacts/${package%-*}"
    ln -sf "$PWD/artifacts/${package%-*}"/usr/bin/* "$tools/bin"
  done
}

from_conda_forge() {
  local program
  command -v micromamba >/dev/null || fail "install $*, or micromamba to get them from conda-forge"
  rm -rf "${tools:?}/$1"
  micromamba create -q -y -p "$tools/$1" -c conda-forge "$@"
  mkdir -p "$tools/bin"
  for program in ruff actionlint helm weed; do
    [ ! -e "$tools/$1/bin/$program" ] || ln -sf "$tools/$1/bin/$program" "$tools/bin"
  done
}

# The programs that the process tests and the fault checks start. strace injects disk faults.
install_test_tools() {
  install_missing from_debian strace ip:iproute2 curl script:bsdutils gpg
  install_missing unpacked_from_debian etcd:etcd-server etcdctl:etcd-client promtool:prometheus
  install_missing from_conda_forge weed:seaweedfs
}

install_browser() {
  install_missing from_debian chromium node:nodejs npm
}

install_guide_tools() {
  install_missing from_conda_forge helm:kubernetes-helm
  /usr/bin/python3 -c 'import pytest, yaml, etcd3' 2>/dev/null ||
    exclusively install from_debian python3-{pytest,yaml,etcd3}
}
