using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Startup;

/// <summary>
/// Runs a shell script in an empty directory and a network namespace of its own, where servers may use wildcard
/// addresses and the default ports.
/// </summary>
internal static class Sandbox
{
    // "start" runs a server in the background, and fails if it exits before it serves. "reap" prints the status and
    // the log of one that has crashed, which fails the test. The default timeout of etcdctl is too short for a
    // busy machine.
    private const string Prelude = """
        set -e; cd "$0"; ip link set lo up
        echo '127.0.0.1 localhost this-host' >hosts; mount --bind hosts /etc/hosts
        export ETCDCTL_COMMAND_TIMEOUT=1m
        trap 'kill -9 $pid 2>/dev/null || :; reap' EXIT
        reap() {
          for one in $pid; do
            code=0; wait $one 2>/dev/null || code=$?
            case $code in 13[2-69]) ;; *) grep -qs '^Crash report' log* || continue ;; esac
            echo "server (pid $one) exited with code $code"; cat log* || :
          done
          pid=
        }
        start() {
          "$@" >log 2>&1 & pid=$!
          until ss -ltn | grep -q :2379 && ETCDCTL_COMMAND_TIMEOUT=2s etcdctl get none >/dev/null 2>&1; do
            kill -0 $pid 2>/dev/null || { reap; echo "rejected: $(tail -n 9 log)"; return 1; }
            sleep 0.1
          done
        }
        stop() { kill -${1:-TERM} $pid; reap; }
        """;

    /// <summary>The command line of <c>quorate serve</c>.</summary>
    public static string Serve => string.Join(' ', Build.UnderTest.Command.Select(Quote));

    public static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>Returns the script's output. It stops at the first command that fails.</summary>
    public static async Task<string> RunAsync(string script)
    {
        using var folder = new TempFolder();
        var path = $"{Path.GetDirectoryName(EtcdPrograms.Etcd)}:{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin";
        var executable = Path.ChangeExtension(Build.UnderTest.Executable, null);
        using var shell = new ChildProcess(
            ["unshare", .. Needs.UnshareFlags!, "sh", "-c", $"{Prelude}\n{script}", folder],
            [("PATH", path), ("QUORATE_CALLED_AS", executable)]);
        await shell.AwaitExitAsync(TimeSpan.FromMinutes(2));
        return shell.Output;
    }
}
