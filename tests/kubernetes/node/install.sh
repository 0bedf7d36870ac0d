# shellcheck shell=bash
# Functions that download what the node needs into $node_tools. They install nothing else, and need .ci/stage.sh.
node_tools=${tools:?}/kubernetes
conda_packages=(kubernetes-{server,node,client}"=1.34" kubernetes-helm coredns docker-compose)
debian_packages=(
  containerd runc containernetworking-plugins iptables conntrack catatonit
  buildah debootstrap podman conmon netavark aardvark-dns
)

# What the Containerfile installs. images.py serves these packages at this address.
image_packages=(ca-certificates openssl libssl3 libstdc++6)
image_repository=http://127.0.0.1:8099

require_suitable_machine() {
  local controller
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "this stage needs Linux on x86-64"
  [ "$(id -u)" -eq 0 ] || fail "this stage needs root"
  grep -qsx VERSION_CODENAME=bookworm /etc/os-release || fail "this stage needs Debian 12, whose packages it unpacks"
  for controller in cpu cpuset memory; do
    grep -qs "^[0-9]*:$controller:" /proc/self/cgroup ||
      fail "this stage needs cgroup v1, with a separate hierarchy for the $controller controller"
  done
  [[ $PWD != /var/lib/* ]] || fail "this stage needs a checkout outside /var/lib, which the node replaces with its own"
  [ -w /dev/loop-control ] || fail "this stage needs loop devices for its volumes"
  unshare --net --mount --pid --uts --ipc --cgroup --fork true || fail "this stage needs to create namespaces"
  unshare --net test -e /proc/sys/net/bridge/bridge-nf-call-iptables ||
    fail "this stage needs the kernel module br_netfilter, and does not load it itself"
}

install_node() {
  install_missing from_debian ip:iproute2 pgrep:procps mkfs.ext4:e2fsprogs dpkg-scanpackages:dpkg-dev openssl wget
  /usr/bin/python3 -c 'import pytest' 2>/dev/null || exclusively install from_debian python3-pytest
  download_once conda "${conda_packages[@]}"
  download_once debian "${debian_packages[@]}"
  download_once base "${image_packages[@]}"
}

# usage: download_once NAME PACKAGE...
# Calls download_NAME to fill the folder NAME, unless that has succeeded with the same packages.
download_once() {
  local folder=$node_tools/$1
  [ "$(cat "$folder.packages" 2>/dev/null)" != "${*:2}" ] || return 0
  step "download $1"
  rm -rf --one-file-system "$folder" "$folder.packages"
  mkdir -p "$node_tools"
  "download_$1" "$folder" "${@:2}"
  echo "${*:2}" >"$folder.packages"
}

download_conda() {
  command -v micromamba >/dev/null || fail "install micromamba, to get Kubernetes from conda-forge"
  micromamba create -q -y -p "$1" -c conda-forge "${@:2}"
}

# Installing these packages would start services.
download_debian() {
  local package
  mkdir -p "$1/debs/partial"
  apt_get -qq -y -o Debug::NoLocking=1 -o Dir::Cache::archives="$1/debs" \
    install --download-only --reinstall --no-install-recommends "${@:2}"
  for package in "$1"/debs/*.deb; do dpkg-deb -x "$package" "$1"; done
  rm -r "$1/debs"
}

# A stand-in for the Containerfile's base image, and an apt repository for it. The image is kept as an archive, because
# its links would lead tools that scan the checkout through the whole file system.
download_base() {
  local root=$1/root mirror
  mkdir -p "$1/repository"
  (cd "$1/repository" && apt_get download "${@:2}" && dpkg-scanpackages . >Packages)

  # shellcheck disable=SC2016  # apt-get expands the field
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Codename: bookworm' | sed -n 1p)
  DEBOOTSTRAP_DIR=$node_tools/debian/usr/share/debootstrap unshare --mount \
    "$node_tools/debian/usr/sbin/debootstrap" --variant=minbase bookworm "$root" "$mirror" >"$1/debootstrap.log"
  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/*_* "$root"/usr/share/{doc,man,locale,info}/*
  echo "deb [trusted=yes] $image_repository ./" >"$root/etc/apt/sources.list"
  tar -cf "$1/root.tar" -C "$root" .
  rm -rf --one-file-system "$root"
}
