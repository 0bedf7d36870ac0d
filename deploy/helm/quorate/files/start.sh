#!/bin/sh
# Runs quorate with the given arguments, but never lets an empty volume bootstrap a second cluster.
# Bootstrap itself consults only the initial members, so this checks the pods that were added after them.
set -eu
trap 'exit 1' TERM

is_initial() {
  case ",$MEMBERS" in *",$1="*) return 0 ;; esac
  return 1
}

cluster_exists() {
  number=0
  while is_initial "${POD_NAME%-*}-$number"; do number=$((number + 1)); done
  while true; do
    pod=${POD_NAME%-*}-$number
    url=$SCHEME://$pod.$DOMAIN:2379
    status=$(quorate status --cluster=false --json --user= --endpoints "$url" 2>&1) || true
    case $status in
      *'"nodeState":"unconfigured"'* | *'"nodeState":"first_start"'*) number=$((number + 1)) ;;
      # Only a node with data requires a login.
      *'"nodeState":'* | *'"code":"unauthenticated"'* | *'"code":"forbidden"'*) return 0 ;;
      *)
        # POD_COUNT is too low after kubectl scale, so further pods are queried too, but not waited for.
        [ "$number" -lt "${POD_COUNT:-0}" ] || return 1
        echo "This volume is empty. Waiting for $pod to report whether a cluster already exists: $status"
        sleep 2
        ;;
    esac
  done
}

if [ ! -e /var/lib/quorate/data/identity ] && [ "${QUORATE_INITIAL_CLUSTER_STATE:-}" != existing ] &&
  is_initial "$POD_NAME" && cluster_exists; then
  echo "Not bootstrapping, because $pod has the data of a cluster."
  echo "See docs/operations/kubernetes.md#replacing-a-lost-volume."
  export QUORATE_INITIAL_CLUSTER_STATE=existing
fi
exec quorate "$@"
