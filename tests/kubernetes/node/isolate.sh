# shellcheck shell=bash
# Functions that separate the node from its host. boot calls them inside the new namespaces.

# The files in etc/ use these addresses too.
node_address=10.244.0.1
service_range=10.96.0.0/16

# usage: make_private_folders STATE LOGS
make_private_folders() {
  local folder
  mkdir -p "$1"/{etc/upper,etc/work,lib}
  mount -t overlay overlay -o "lowerdir=/etc,upperdir=$1/etc/upper,workdir=$1/etc/work" /etc
  mount --bind "$1/lib" /var/lib
  mount --bind "$2" /var/log
  for folder in /var/cache /run /dev/shm; do mount -t tmpfs tmpfs "$folder"; done
}

# The root of each hierarchy is then the node's own cgroup.
mount_cgroups() {
  local controller options
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while IFS=: read -r _ controller _; do
    [ -n "$controller" ] || continue
    options=$controller
    [[ $controller != name=* ]] || options=none,$controller
    mkdir "/sys/fs/cgroup/${controller#name=}"
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/${controller#name=}"
  done </proc/self/cgroup
}

# The kubelet would set these for the whole machine. Here it reads the values that it wants from plain files.
protect_kernel_settings() {
  local folder setting file
  for folder in /proc/sys/{vm,kernel,fs}; do mount --bind -o ro "$folder" "$folder"; done
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

# The only interfaces are loopback and the pods' bridge, so nothing can reach another machine or the host.
make_network() {
  hostname node
  rm -f /etc/hosts /etc/resolv.conf
  printf '127.0.0.1 localhost\n%s node\n' "$node_address" >/etc/hosts
  echo "nameserver $node_address" >/etc/resolv.conf
  [ -s /etc/machine-id ] || tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

  # Without a fixed MAC address, the bridge would change it as pods come and go.
  ip link set lo up
  ip link add cni0 address 02:00:00:00:00:01 type bridge
  ip address add "$node_address/24" dev cni0
  ip link set cni0 up
  ip route add "$service_range" dev cni0
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
}
