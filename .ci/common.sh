# shellcheck shell=bash
# Functions that the CI scripts share.
set -e -o pipefail
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

# Compilers and builds exit before the runtime's profiling pays off.
export DOTNET_TieredPGO=0

# A reused MSBuild process would run one stage's tests with the priority of another stage.
export MSBUILDDISABLENODEREUSE=1

# Warnings also fail the builds that would only print them for a user.
export TreatWarningsAsErrors=true

step() {
  printf '\n== %s (%d s)\n' "$*" "$SECONDS"
}

fail() {
  printf 'ci: %s\n' "$*" >&2
  exit 1
}

# usage: exclusively LOCK COMMAND...
# Waits for other stages that hold the lock. Processes do not inherit it, because build servers outlive the command.
exclusively() {
  {
    ! command -v flock >/dev/null || flock 8
    "${@:2}" 8>&-
  } 8>"$RUN_DIR/$1.lock"
}

# Prints the lines of a Markdown file's code blocks in one language.
code_blocks() {
  awk -v fence="\`\`\`$2" '$0 == fence { inside = 1; next } /^```/ { inside = 0 } inside && NF' "$1"
}
