# shellcheck shell=bash
# Functions that the CI scripts share.
set -e -o pipefail
export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1

# Compilers and builds exit before the runtime's profiling pays off.
export DOTNET_TieredPGO=0

step() {
  printf '\n== %s (%d s)\n' "$*" "$SECONDS"
}

fail() {
  printf 'ci: %s\n' "$*" >&2
  exit 1
}

# Prints the lines of a Markdown file's code blocks in one language.
code_blocks() {
  awk -v fence="\`\`\`$2" '$0 == fence { inside = 1; next } /^```/ { inside = 0 } inside && NF' "$1"
}
