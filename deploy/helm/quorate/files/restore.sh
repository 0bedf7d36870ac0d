#!/bin/sh
# Restores RESTORE_FROM into an empty volume. It runs at every pod start for as long as restore.from is set.
set -eu
cd /var/lib/quorate

skip() {
  echo "Not restoring $RESTORE_FROM: $1."
  exit 0
}

rm -rf restoring
[ ! -e data ] || skip "this volume already has a data directory"
case ",$MEMBERS" in
  *",$POD_NAME="*) ;;
  *) skip "this pod is not an initial member, so it waits to be added" ;;
esac

# Only the deadline distinguishes the intended restore from a later loss of all volumes.
[ "$(date +%s)" -lt "$RESTORE_DEADLINE" ] || skip "restore.deadline has passed, so this pod waits to be added"

# With --restore-waits-for-all, this directory is used only once all initial members have accepted it. They reject it if
# they have restored different content, or have met an earlier directory of this member.
quorate snapshot restore "$RESTORE_FROM" --name "$POD_NAME" --data-dir restoring --initial-cluster "$MEMBERS" \
  --bump-revision "$RESTORE_BUMP" --mark-compacted --json
mv restoring data
sync .
