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
        cd "$0"
        shopt -s expand_aliases
        program=("$@")
        alias quorate='"${program[@]}"'
        trap 'kill -KILL $(jobs -p) || true; wait' EXIT
        """;

    private readonly TempFolder _folder = new();
    private readonly ChildProcess _bash;

    public Script(string commands)
    {
        var script = $"exec 2>&1\n{Head}\n{commands}\necho {Done}\nread";
        _bash = new ChildProcess(
            ["bash", "-c", script, _folder, .. Build.UnderTest.CommandLine()],
            [("PATH", $"{Path.GetDirectoryName(EtcdPrograms.Etcd)}:{Environment.GetEnvironmentVariable("PATH")}")],
            keepsInputOpen: true);
    }

    /// <summary>All that was printed so far.</summary>
    public string Output => _bash.Output;

    /// <summary>A client for either server, with timeouts long enough for a busy machine.</summary>
    public static QuorateClient ClientOf(string endpoint) => new(new QuorateClientOptions
    {
        Endpoints = [endpoint],
        CallTimeout = Patience,
        LeaderTimeout = Patience,
        ConnectTimeout = Patience,
    });

    /// <summary>Waits until the last command has succeeded.</summary>
    public Task FinishAsync() => AwaitAsync(() => Task.FromResult(Output.Contains(Done, StringComparison.Ordinal)));

    /// <summary>Waits until the running script has made a condition true.</summary>
    public async Task AwaitAsync(Func<Task<bool>> isSo)
    {
        var clock = Stopwatch.StartNew();
        await TestKit.Cluster.WaitAsync("effect of the commands", TimeSpan.MaxValue, () =>
        {
            Assert.True(_bash.IsRunning && clock.Elapsed <= Patience, Output);
            return isSo();
        });
    }

    public async ValueTask DisposeAsync()
    {
        // A finished script waits for a line, and then kills and waits for its background jobs.
        if (_bash.IsRunning && Output.Contains(Done, StringComparison.Ordinal))
        {
            _bash.Type("");
            await _bash.AwaitExitAsync(Patience);
        }

        _bash.Dispose();
        _folder.Dispose();
    }
}
