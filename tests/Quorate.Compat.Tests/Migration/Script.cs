using System.Collections.Concurrent;
using System.Diagnostics;
using Quorate.Client;
using Quorate.Compat.Tests.Servers;

namespace Quorate.Compat.Tests.Migration;

/// <summary>
/// Runs a bash script in its own folder, with <c>quorate</c>, <c>etcd</c> and <c>etcdctl</c> available. The script's
/// background jobs run until this object is disposed.
/// </summary>
internal sealed class Script : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private const string Done = "all commands have run";

    // "quorate" is an alias, not a function, so killing a background job kills the program and not just a subshell.
    private const string Head = """
        set -e
        shopt -s expand_aliases
        program=("$@")
        alias quorate='"${program[@]}"'
        trap 'kill -KILL $(jobs -p) || true; wait' EXIT
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("quorate-compat-").FullName;
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Process _bash;

    public Script(string commands)
    {
        var script = $"exec 2>&1\n{Head}\n{commands}\necho {Done}\nread";
        _bash = Process.Start(new ProcessStartInfo("bash", ["-c", script, "bash", .. Build.UnderTest.CommandLine()])
        {
            WorkingDirectory = _folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["PATH"] = $"{Path.GetDirectoryName(EtcdPrograms.Etcd)}:{Environment.GetEnvironmentVariable("PATH")}",
            },
        })!;
        _bash.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _bash.BeginOutputReadLine();
    }

    /// <summary>All that was printed so far.</summary>
    public string Output => string.Join('\n', _lines);

    /// <summary>A client for either server, with timeouts long enough for a busy machine.</summary>
    public static QuorateClient ClientOf(string endpoint) => new(new QuorateClientOptions
    {
        Endpoints = [endpoint], CallTimeout = Patience, LeaderTimeout = Patience, ConnectTimeout = Patience,
    });

    /// <summary>Waits until the last command has succeeded.</summary>
    public Task FinishAsync() => AwaitAsync(() => Task.FromResult(Output.Contains(Done, StringComparison.Ordinal)));

    /// <summary>Waits until the running script has made a condition true.</summary>
    public async Task AwaitAsync(Func<Task<bool>> isSo)
    {
        var clock = Stopwatch.StartNew();
        await TestKit.Cluster.WaitAsync("effect of the commands", TimeSpan.MaxValue, () =>
        {
            Assert.False(_bash.HasExited || clock.Elapsed > Patience, Output);
            return isSo();
        });
    }

    public async ValueTask DisposeAsync()
    {
        // Closing standard input stops only a script that has finished its commands, so kill an unfinished one.
        if (!Output.Contains(Done, StringComparison.Ordinal))
        {
            _bash.Kill(entireProcessTree: true);
        }

        _bash.StandardInput.Close();
        await _bash.WaitForExitAsync();
        _bash.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
