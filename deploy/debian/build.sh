#!/usr/bin/env bash
# Builds the Debian package from the Native AOT executable, and prints its path. It does not need root.
#
# usage: deploy/debian/build.sh EXECUTABLE DIRECTORY
set -eu -o pipefail
[ $# -eq 2 ] || { echo "usage: $0 EXECUTABLE DIRECTORY" >&2; exit 2; }
quorate=$1
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../..
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
umask 022

add() {
  install -D -m "${3:-0644}" "$1" "$stage/$2"
}

add_completion() {
  mkdir -p "$stage/$(dirname "$2")"
  "$quorate" completion "$1" >"$stage/$2"
}

add "$quorate" usr/bin/quorate 0755
add "$here/quorate.service" usr/lib/systemd/system/quorate.service
add "$here/quorate.yaml" etc/quorate/quorate.yaml
add "$root/LICENSE" usr/share/doc/quorate/copyright
sections=("$root"/docs/{start,concepts,develop,operations,troubleshooting,reference}/*.md)
for page in "$root"/SECURITY.md "${sections[@]}" "$root"/deploy/monitoring/*; do
  add "$page" "usr/share/doc/quorate/${page#"$root"/}"
done
add_completion bash usr/share/bash-completion/completions/quorate
add_completion zsh usr/share/zsh/vendor-completions/_quorate
add_completion fish usr/share/fish/vendor_completions.d/quorate.fish

size=$(du -sk --apparent-size "$stage" | cut -f1)
# In Debian, a prerelease such as 1.0.0~rc.1 sorts before 1.0.0.
version=$("$quorate" --version | cut -d ' ' -f2 | sed 's/-/~/')
glibc=$(objdump -T "$quorate" | sed -n 's/.*GLIBC_\([0-9][0-9.]*\).*/\1/p' | sort -V | tail -n 1)

for script in postinst prerm postrm; do
  add "$here/$script" "DEBIAN/$script" 0755
done
sed "s/@VERSION@/$version/; s/@SIZE@/$size/; s/@GLIBC@/$glibc/" "$here/control" >"$stage/DEBIAN/control"
echo /etc/quorate/quorate.yaml >"$stage/DEBIAN/conffiles"
(cd "$stage" && find usr -type f -exec md5sum {} + | sort -k 2) >"$stage/DEBIAN/md5sums"
chmod 0755 "$stage"

package=$2/quorate_${version}_amd64.deb
mkdir -p "$2"
dpkg-deb --root-owner-group -Zgzip -z6 --build "$stage" "$package" >/dev/null
echo "$package"
