#!/bin/sh
# Deletes the data of all nodes that start.sh has made, unless one of them is running.
set -eu

set -- "${BALSA_ROOM:-${TMPDIR:-/tmp}/quorate-balsa}"/node[123]/made-by-start.sh
[ -f "$1" ] || exit 0
for marker; do
  pid=$(cat -- "$marker")
  if kill -0 "$pid" 2>/dev/null; then
    echo "clean.sh: the node in ${marker%/*} is running (pid $pid); stop all nodes first" >&2
    exit 1
  fi
done
for marker; do
  rm -rf -- "${marker%/*}/data"
  echo "Deleted ${marker%/*}/data"
done
