#!/usr/bin/env bash
# Installs, upgrades, removes and purges the Debian package in a new Debian 12 chroot, and verifies its unit.
# With --boot it also boots that system, without a network, and runs the service under systemd.
# Needs root and debootstrap; --boot needs systemd-nspawn.
#
# usage: eng/check-debian.sh [--boot] PACKAGE
set -eu -o pipefail
config=/etc/quorate/quorate.yaml

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

install_package() {
  dpkg --install /quorate.deb
}

# Runs the unit's command as its user.
start_node() {
  local command
  read -r -a command < <(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/quorate.service)
  setpriv --reuid=quorate --regid=quorate --clear-groups "${command[@]}" &
  node=$!
}

stop_node() {
  kill "$node"
  wait "$node"
}

expect_key() {
  [ "$(quorate get color --print-value-only --wait 120s)" = green ] || fail "the key was lost $1"
}

check_in_chroot() {
  local output
  ip link set lo up
  install_package
  [ -z "$(dpkg --verify quorate)" ] || fail "installed files differ from the package"
  [ "$(stat -c '%U %a' /var/lib/quorate)" = "quorate 700" ] || fail "/var/lib/quorate has the wrong owner or mode"
  bash -e -c 'source /usr/share/bash-completion/completions/quorate; complete -p quorate'

  # systemd-analyze exits with 0 after warnings, such as one for an unknown key.
  output=$(systemd-analyze verify quorate.service 2>&1) || fail "$output"
  [ -z "$output" ] || fail "$output"
  systemd-analyze security --offline=true quorate.service | tail -n 1

  start_node
  quorate put color green --wait 120s
  stop_node

  echo "# edited" >>$config
  install_package
  dpkg --remove quorate
  [ ! -e /usr/bin/quorate ] || fail "remove left the executable"
  grep -qx "# edited" $config || fail "upgrade or remove lost the edited configuration"

  output=$(dpkg --purge quorate)
  [ ! -e /etc/quorate ] || fail "purge left the configuration"
  [[ $output == *"Keeping /var/lib/quorate"* ]] || fail "purge did not report the data that it kept: $output"

  install_package
  start_node
  expect_key "by purge"
  stop_node

  rm -r /var/lib/quorate/data
  dpkg --purge quorate
  output=$(find / -xdev -name '*quorate*' ! -path /quorate.deb)
  [ -z "$output" ] || fail "purge without data left: $output"
}

check_under_systemd() {
  local pid
  install_package
  ! systemctl --quiet is-active quorate || fail "the installation started the service"

  # The first member of a cluster: the others never come.
  cp $config /shipped.yaml
  printf '%s\n' "name: n1" "audit-log: /var/log/quorate/audit.log" \
    "initial-cluster: n1=http://localhost:2380,n2=http://127.0.0.2:2380,n3=http://127.0.0.3:2380" >>$config
  timeout 120 systemctl start quorate || fail "the first member of a cluster did not become active"
  systemctl stop quorate
  mv /shipped.yaml $config
  rm -r /var/lib/quorate/data

  # TLS loads OpenSSL, which must work inside the unit's sandbox.
  (cd /etc/quorate && quorate cert --node n1=127.0.0.1 && chown -R quorate certs)
  printf '%s\n' "listen-client-urls: http://127.0.0.1:2379,https://127.0.0.1:2382" \
    "cert-file: /etc/quorate/certs/node-n1.crt" "key-file: /etc/quorate/certs/node-n1.key" >>$config
  timeout 120 systemctl enable --now quorate
  quorate put color green --wait 120s --endpoints https://127.0.0.1:2382 --cacert /etc/quorate/certs/ca.crt

  systemctl kill --signal=KILL quorate
  expect_key "by kill -9"
  pid=$(systemctl show --value --property=MainPID quorate)
  install_package
  [ "$(systemctl show --value --property=MainPID quorate)" != "$pid" ] || fail "the upgrade did not restart the service"
  expect_key "by the upgrade"

  dpkg --purge quorate
  ! systemctl --quiet is-active quorate || fail "the service still runs after purge"
  [ -z "$(find /etc/systemd -name 'quorate*')" ] || fail "the service is still enabled after purge"
  touch /passed
}

# The script calls itself inside the new system.
case ${1:-} in
  --in-chroot) check_in_chroot; exit ;;
  --under-systemd) exec &>/check.log; trap 'journalctl -u quorate' EXIT; check_under_systemd; exit ;;
  --boot) boot=true; shift ;;
  *) boot=false ;;
esac
if [ $# -ne 1 ] || [ ! -f "$1" ]; then
  echo "usage: $0 [--boot] PACKAGE" >&2
  exit 2
fi

system=$(mktemp -d)
trap 'rm -rf --one-file-system "$system"' EXIT
chmod 0755 "$system"
debootstrap --variant=minbase --include=adduser,iproute2,libssl3,systemd bookworm "$system" | tail -n 1
install -m 0644 "$1" "$system/quorate.deb"
install "$0" "$system/check.sh"

unshare --mount --net --pid --fork --kill-child --root="$system" --mount-proc \
  env -i PATH=/usr/sbin:/usr/bin /check.sh --in-chroot
if $boot; then
  systemd-nspawn --quiet --boot --private-network --register=no --keep-unit --console=pipe --directory="$system" \
    'systemd.run="/check.sh --under-systemd"' </dev/null || true
  cat "$system/check.log"
  [ -e "$system/passed" ] || fail "the checks under systemd did not pass"
fi
echo "All checks passed."
