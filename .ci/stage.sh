# shellcheck shell=bash
# Functions for the stages in .ci/stages and .ci/nightly. .ci/run sets STAGE_DIR, RUN_DIR and ONLY_FAILED.
source .ci/common.sh
source .ci/results.sh
source .ci/tools.sh
source .ci/outputs.sh

# A test in an extended class or project may belong to a later tier.
export extended_tier='Tier=Extended&Tier!=System&Tier!=Simulator&Tier!=Nightly'

# usage: check NAME COMMAND...
# Runs a command that may write result files to the folder $results. The stage continues if it fails.
# With --failed, a check that has passed is skipped. One that has failed gets the lines of its file `retry` in $retry.
check() {
  local results=$STAGE_DIR/$1 retry="" start=$SECONDS code failed
  [ ! -e "$results/passed" ] || return 0
  [ ! -e "$results/retry" ] || retry=$(cat "$results/retry")
  rm -rf "$results"
  mkdir -p "$results"
  echo "$results" >>"$RUN_DIR/checks"
  echo "FAILED check ${STAGE_DIR##*/}/$1" >"$results/failed"
  step "$1"
  set +e
  (
    set -e
    trap 'exit 130' INT TERM
    "${@:2}"
  )
  code=$?
  set -e
  read -r _ failed < <(count_results "$results")
  [ "$code" -ne 0 ] || [ "$failed" -ne 0 ] || mv "$results/failed" "$results/passed"
  echo "$((SECONDS - start)) ${STAGE_DIR##*/}/$1" >"$results/seconds"
  printf -- '-- %s took %d s\n' "$1" $((SECONDS - start))
}

# usage: dotnet_tests [ARGUMENT...]
# Runs `dotnet test`. With --failed it runs only the tests that failed, unless one of them no longer exists.
dotnet_tests() {
  local code=0 log=(--logger trx --results-directory "$results")
  if [ -n "$retry" ]; then
    dotnet test --no-build --filter "FullyQualifiedName=${retry//$'\n'/|FullyQualifiedName=}" "${log[@]}" |
      { grep -vE '^(No test matches|Test run for|Results File|A total of|$)' || true; } || code=$?
  fi
  if [ -z "$retry" ] || ! all_ran "$retry"; then
    code=0
    find "$results" -name '*.trx' -delete
    retry=""
    dotnet test "$@" "${log[@]}" || code=$?
  fi
  if [ "$code" -eq 1 ] && all_projects_reported "$*$retry"; then
    failed_tests "$results" >"$results/retry"
  fi
  [ "$(sum '*.trx' Counters total "$results")" -gt 0 ] || fail "dotnet test ran no test"
  return "$code"
}

# usage: all_projects_reported FILTER
# Each project writes one result file. Without a filter, the projects that have a Tier.cs do not run.
all_projects_reported() {
  local projects=(tests/*.Tests) excluded=(tests/*.Tests/Tier.cs)
  [ -z "$1" ] || excluded=()
  [ "$(find "$results" -name '*.trx' | wc -l)" -eq $((${#projects[@]} - ${#excluded[@]})) ]
}

all_ran() {
  local name
  for name in $1; do
    grep -rqE "testName=\"${name}[\"(&]" "$results" || return
  done
}

# usage: fault_checks [OPTION...]
fault_checks() {
  local code=0
  dotnet run --no-build --project eng/Quorate.Checks -- all --build "$native" "$@" ${retry:+--only "$retry"} |
    tee "$results/checks.log" || code=$?
  tail -n 1 "$results/checks.log" | grep -qE '^[0-9]+ passed, ' || fail "the fault checks did not finish"
  awk '/^(FAILED|SKIPPED) [a-z]/ { sub(/:$/, "", $2); print $2 }' "$results/checks.log" | paste -sd, - >"$results/retry"
  return "$code"
}
