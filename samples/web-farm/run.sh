#!/bin/sh
# Builds the sample and runs its three instances until Ctrl+C. "run.sh 2" runs only the second one.
set -eu
cd -- "$(dirname -- "$0")"

for number in "$@"; do
  case $number in
    1 | 2 | 3) ;;
    *) echo "usage: run.sh [1] [2] [3]" >&2 && exit 2 ;;
  esac
done
[ $# -gt 0 ] || set -- 1 2 3
dotnet build --nologo --verbosity quiet

pids=
stop() {
  for pid in $pids; do kill "$pid" 2>/dev/null || true; done
  wait
}
trap stop INT TERM HUP

for number in "$@"; do
  dotnet bin/Debug/net10.0/WebFarm.dll --urls "http://127.0.0.1:500$number" \
    --Quorate:Name "web$number" --Quorate:ListenClientUrls "http://127.0.0.1:510$number" &
  pids="$pids $!"
  echo "web$number: http://127.0.0.1:500$number, process $!"
done
wait
