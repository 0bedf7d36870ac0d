#!/bin/sh
# Runs quorate with the given arguments, but never lets an empty volume bootstrap a second cluster.
# Bootstrap itself waits for the initial members, so this waits only for the pods that were added after them.
set -eu
trap 'exit 1' TERM

is_initial() {
  case ",$MEMBERS" in *",$1="*) return 0 ;; esac
  return 1
}

# Succeeds if a pod from number $1 on has data. Otherwise "unknown" names an added pod that did not respond, if any.
find_data() {
  number=$1 unknown=
  while true; do
    pod=${POD_NAME%-*}-$number
    url=$SCHEME://$pod.$DOMAIN:2379
    status=$(quorate status --cluster=false --json --user= --endpoints "$url" 2>&1) || true
    case $status in
      *'"nodeState":"unconfigured"'* | *'"nodeState":"first_start"'*) ;;
      # Only a node with data requires a login.
      *'"nodeState":'* | *'"code":"unauthenticated"'* | *'"code":"forbidden"'*) return 0 ;;
      *)
        # POD_COUNT is too low after kubectl scale, so further pods are queried too, but not waited for.
        [ "$number" -lt "${POD_COUNT:-0}" ] || return 1
        is_initial "$pod" || unknown=$pod error=$status
        ;;
    esac
    number=$((number + 1))
  done
}

cluster_exists() {
  first=0
  while is_initial "${POD_NAME%-*}-$first"; do first=$((first + 1)); done
  until find_data "$first"; do
    [ -n "$unknown" ] || return 1
    echo "This volume is empty. Waiting for $unknown to report whether a cluster already exists: $error"
    sleep 2

    # An initial member with data ends the wait too.
    first=0
  done
}

if [ ! -e /var/lib/quorate/data/identity ] && [ "${QUORATE_INITIAL_CLUSTER_STATE:-}" != existing ] &&
  is_initial "$POD_NAME" && cluster_exists; then
  echo "Not bootstrapping, because $pod has the data of a cluster."
  echo "See docs/operations/kubernetes.md#replacing-a-lost-volume."
  export QUORATE_INITIAL_CLUSTER_STATE=existing
fi
exec quorate "$@"
