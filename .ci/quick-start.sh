# shellcheck shell=bash
# Functions that run `quorate dev` and try a README's commands against it. They need common.sh.
crashes=$PWD/artifacts/crashes
dev_pid=""
dev_log=""
killed=""
ports=()
pids=()

# usage: start_dev EXECUTABLE DIRECTORY [PORT_BASE]
# Starts three nodes, on the default ports unless a base is given, and waits until they are ready.
start_dev() {
  local port
  ports=(2379 22379 32379)
  [ $# -lt 3 ] || ports=("$3" $(($3 + 10)) $(($3 + 20)))
  dev_bin=$2/bin
  dev_log=$2/dev.log
  mkdir -p "$dev_bin"
  ln -s "$1" "$dev_bin/quorate"
  "$1" dev --data-dir "$2/data" ${3:+--port-base "$3"} >"$dev_log" 2>&1 &
  dev_pid=$!
  leader_port >/dev/null
  pids=()
  for port in "${ports[@]}"; do
    pids+=("$(pid_at "$port")")
    curl -s -S -f -o /dev/null --max-time 10 --retry 20 --retry-delay 1 "http://127.0.0.1:$port/readyz"
  done
}

stop_dev() {
  local pid deadline
  kill -TERM "$dev_pid"
  wait "$dev_pid" || fail "quorate dev exited with $?"
  ! grep ') exited with code' "$dev_log" | grep -vF "(pid $killed)" || fail "a node exited unexpectedly"
  dev_pid=""
  for pid in "${pids[@]}"; do
    deadline=$((SECONDS + 5))
    while running "$pid"; do
      [ "$SECONDS" -lt "$deadline" ] || fail "process $pid outlived quorate dev"
      sleep 0.1
    done
  done
}

# For exit traps: stops a cluster that a failure has left running, and keeps its log with the nodes' command lines.
abort_dev() {
  if [ -n "$dev_pid" ]; then
    kill -TERM "$dev_pid" 2>/dev/null || true
    wait "$dev_pid" || true
    tail -n 40 "$dev_log"
    mkdir -p "$crashes"
    cp -v "$dev_log" "$crashes/dev-$dev_pid.log"
  fi
}

# Replaces the default client ports with those of the running cluster.
with_dev_ports() {
  sed -E "s/:2379\b/:${ports[0]}/g; s/:22379\b/:${ports[1]}/g; s/:32379\b/:${ports[2]}/g"
}

# Prints the lines of a README's `sh` blocks. A `text` block right after one has the output of its last command, which
# is printed as a comment after that command.
readme_lines() {
  awk '
    function flush() { if (last != "") print last; last = "" }
    /^```/ {
      if (block != "") { if (block == "```text") flush(); block = ""; next }
      block = $0; separator = "  # "
      if (block != "```text") flush()
      next
    }
    block == "```sh" && NF { flush(); last = $0; next }
    block == "```text" && last != "" { last = last separator $0; separator = "\\n"; next }
    NF { flush() }
    END { flush() }' "$1"
}

# Runs a README's `sh` blocks, except the lines that build, install, test or start Quorate.
run_readme() {
  local line lines=0
  while IFS= read -r line; do
    case $line in
      './quorate dev' | 'quorate dev' | 'dotnet test' | 'dotnet pack '* | 'dotnet tool install '*) continue ;;
    esac
    run_readme_line "${line#./}"
    lines=$((lines + 1))
  done < <(readme_lines "$1" | with_dev_ports)
  [ "$lines" -ge 3 ] || fail "$1 has fewer than three commands to try"
}

# Continues from README.md, which has written the key "color", with more requests to all three nodes.
try_clients() {
  local line
  while IFS= read -r line; do
    run_readme_line "$line"
  done < <(with_dev_ports <<'END'
quorate get color  # color\ngreen
quorate get color --print-value-only --wait 30s --endpoints "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379"  # green
curl -s -S -f 127.0.0.1:2379/key -d '{"color":"blue","shape":"round"}'
curl -s -S -f 127.0.0.1:22379/key/color  # {"color":"blue"}
curl -s -S -f -X PUT 127.0.0.1:32379/key/a/b -H 'Content-Type: application/octet-stream' --data-binary 'any bytes'
curl -s -S -f 127.0.0.1:2379/key/a/b -H 'Accept: application/octet-stream'  # any bytes
curl -s -S -f '127.0.0.1:22379/key/color?level=stale'  # {"color":"blue"}
curl -s -S -f -X DELETE 127.0.0.1:22379/key/shape
curl -s -S -o /dev/null -w '%{http_code}' 127.0.0.1:2379/key/shape  # 404
curl -s -S -f 127.0.0.1:2379/status
END
  )
}

# Runs one command. The text after two spaces and `# ` is its expected output, with `\n` between lines.
run_readme_line() {
  local line=$1 command expected="" output
  command=${line%%"  # "*}
  command=${command%"${command##*[![:space:]]}"}
  if [ "$command" != "$line" ]; then
    expected=$(printf %b "${line##*"  # "}")
  fi
  output=$(PATH=$dev_bin:$PATH QUORATE_ENDPOINTS=127.0.0.1:${ports[0]} bash -e -o pipefail -c "$command" </dev/null) ||
    fail "README: '$command' failed"
  printf '%s\n%s\n' "\$ $command" "$output"
  if [ -n "$expected" ] && [ "$output" != "$expected" ]; then
    fail "README: '$command' printed '$output', not '$expected'"
  fi
}

# The gateway's JSON uses reflection, which AOT compilation may have trimmed. These calls cover bytes, enums, lists and
# oneofs, and are safe to repeat.
try_gateway_and_metrics() {
  local url=http://127.0.0.1:${ports[0]}
  expect '"succeeded":true' "$url/v3/kv/txn" -d '{"compare":[{"key":"bm8=","target":"CREATE","create_revision":0}],
    "success":[{"request_put":{"key":"Y2k=","value":"b2s="}}]}'
  expect '"revision":"' "$url/v3/kv/deleterange" -d '{"key":"Y2k="}'
  expect '"type":"DELETE"' "$url/v3/watch" -H 'Grpc-Timeout: 1S' \
    -d '{"create_request":{"key":"Y2k=","start_revision":1,"filters":["NOPUT"]}}'
  expect 'etcd_server_has_leader 1' "$url/metrics"
}

# Calls curl until its response contains a text, for up to 30 s.
expect() {
  local text=$1 deadline=$((SECONDS + 30)) response
  shift
  until response=$(curl -s -S --max-time 15 "$@") && [[ $response == *"$text"* ]]; do
    [ "$SECONDS" -lt "$deadline" ] || fail "$1 returned '$response', without '$text'"
    sleep 0.2
  done
  echo "$1: $text"
}

kill_leader() {
  local leader port response
  leader=$(leader_port)
  killed=$(pid_at "$leader")
  kill -9 "$killed"
  for port in "${ports[@]}"; do
    [ "$port" != "$leader" ] || continue
    put_until_done "$port" "{\"after\":\"$port\"}"
    response=$(curl -s -S --fail-with-body --max-time 15 "http://127.0.0.1:$port/key/after?wait=10s")
    [ "$response" = "{\"after\":\"$port\"}" ] || fail "port $port returned '$response' after the leader was killed"
  done
  echo "Killed the leader (process $killed). Both other nodes accept writes."
}

# A write that was on its way to the killed leader has an unknown outcome. This one is safe to retry.
put_until_done() {
  local deadline=$((SECONDS + 10))
  until curl -s -S --fail-with-body --max-time 15 "http://127.0.0.1:$1/key?wait=5s" -d "$2"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "no write succeeded within 10 s at port $1"
    sleep 0.2
  done
}

# Prints the leader's port, waiting up to 20 s for an election.
leader_port() {
  local deadline=$((SECONDS + 20)) port
  while [ "$SECONDS" -lt "$deadline" ]; do
    for port in "${ports[@]}"; do
      if [ "$(curl -s --max-time 2 "http://127.0.0.1:$port/status" | field role)" = leader ]; then
        echo "$port"
        return
      fi
    done
    sleep 0.2
  done
  fail "no leader within 20 s"
}

# A node may still be starting when the other two have a leader.
pid_at() {
  curl -s -S --max-time 5 --retry 20 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$1/status" | field pid
}

field() {
  sed -n "s/.*\"$1\":\"\{0,1\}\([^\",}]*\).*/\1/p"
}

# A zombie process does not count as running.
running() {
  case $(ps -o stat= -p "$1" 2>/dev/null) in '' | Z*) return 1 ;; esac
}
