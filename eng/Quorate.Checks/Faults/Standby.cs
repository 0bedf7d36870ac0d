using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Runs <c>make-mirror --standby</c> between two clusters under load. Each round, in a seeded order, kills the mirror
/// and both leaders, starts a second mirror, and compacts the source while the destination is down. The mirror must not
/// exit, <c>--verify</c> must pass under load after each fault, and both sides must be equal at the end.
/// </summary>
internal sealed class Standby(CheckContext context) : ICheck
{
    private const string Prefix = "data/", Following = "following changes";
    private const int Keys = 3000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly int _seed = context.Number("--seed", 1);
    private readonly int _rounds = context.Number("--rounds", 10, whenShort: 1);
    private readonly Cluster _source = context.NewCluster(nodes: 3, "source");
    private readonly Cluster _destination = context.NewCluster(nodes: 3, "destination", portOffset: 50);
    private readonly List<ChildProcess> _mirrors = [];
    private RepeatedCalls _writes = null!;

    public async Task<bool> RunAsync()
    {
        // These limits are below those that the mirror starts with.
        _destination.Flags = ["--max-txn-ops", "40", "--max-request-bytes", "65536"];
        await Task.WhenAll(_source.StartAllAsync(), _destination.StartAllAsync());
        await using var source = new QuorateClient(_source.Urls);
        await using var destination = new QuorateClient(_destination.Urls);
        var random = new Random(_seed);
        var (choices, lease) = (new Random(random.Next()), await source.Lease.GrantAsync(TimeSpan.FromDays(1)));
        _writes = new("writes to mirror", workers: 1, (_, count) => WriteAsync(source, choices, lease.Id, count));
        try
        {
            var passed = await context.RunStepsAsync(
                _source, [_writes, new Registers(_source), new Registers(_destination)],
                [
                    new("start the mirror", () => Task.Run(() => StartMirror().AwaitLine(Following))),
                    .. Enumerable.Range(0, _rounds).SelectMany(_ => NextRound(source, destination, random)),
                ]);
            await AwaitMirroredAsync(source, destination);
            var (wanted, found) = (await ReadAsync(source), await ReadAsync(destination));
            Console.WriteLine($"seed {_seed}: {wanted.Count} keys, and {found.Count} in the standby");
            return passed && wanted.SequenceEqual(found);
        }
        finally
        {
            _mirrors.ForEach(static mirror => Console.WriteLine($"mirror {mirror.Pid}:\n{mirror.Output}"));
            _mirrors.ForEach(static mirror => mirror.Dispose());
        }
    }

    private static async Task<List<(Bytes Key, Bytes Value, bool IsLeased)>> ReadAsync(QuorateClient client) =>
    [
        .. from kv in (await client.Kv.GetAsync(KeyRange.Prefix(Prefix))).KeyValues
           where kv.Key != $"{Prefix}__quorate_mirror__"
           select (kv.Key, kv.Value, kv.Lease != LeaseId.None),
    ];

    private static async Task AwaitMirroredAsync(QuorateClient source, QuorateClient destination)
    {
        var key = $"{Prefix}mark/{Guid.NewGuid()}";
        await source.Kv.PutAsync(key, "");
        await Cluster.WaitAsync("mirrored key", Limit, async () => await destination.Kv.GetAsync(key) is { Count: 1 });
    }

    private IEnumerable<Step> NextRound(QuorateClient source, QuorateClient destination, Random random)
    {
        Step[] faults =
        [
            new("kill the mirror", () => RestartMirrorAsync(AwaitWritesAsync, "Resuming")),
            new("kill the source's leader", () => KillLeaderAsync(_source)),
            new("kill the destination's leader", () => KillLeaderAsync(_destination)),
            new("start a second mirror", TakeOverAsync),
            new("compact during an outage", () => RestartMirrorAsync(() => CompactAsync(source), "has compacted")),
        ];
        random.Shuffle(faults);
        return faults.Select(fault => new Step(fault.Name, async () =>
        {
            await fault.Run();
            await AwaitMirroredAsync(source, destination);
            using var verify = new ChildProcess(CommandLine("--verify"));
            var exitCode = await verify.AwaitExitAsync(2 * Limit);
            context.Require(exitCode == 0, $"--verify failed with --seed {_seed}:\n{verify.Output}");
        }));
    }

    private async Task RestartMirrorAsync(Func<Task> outage, string expected)
    {
        _mirrors[^1].Kill();
        await outage();
        var mirror = StartMirror();
        await _destination.StartAllAsync();
        mirror.AwaitLine(expected);
        mirror.AwaitLine(Following);
    }

    private async Task CompactAsync(QuorateClient source)
    {
        await _destination.KillAllAsync();
        await AwaitWritesAsync();
        await source.Kv.CompactAsync((await source.Kv.GetAsync(Prefix)).Header.Revision);
    }

    private async Task KillLeaderAsync(Cluster cluster)
    {
        await (await cluster.WaitForLeaderAsync(Limit)).KillAsync();
        await AwaitWritesAsync();
        await cluster.StartAllAsync();
        await cluster.WaitForHealthAsync(Limit);
    }

    private Task<int> TakeOverAsync()
    {
        StartMirror().AwaitLine(Following);
        _mirrors[^2].AwaitLine("has taken over");
        return _mirrors[^2].AwaitExitAsync();
    }

    private Task AwaitWritesAsync() => _writes.WaitForMoreAsync(50, Limit);

    private string[] CommandLine(string mode) => context.Build.CommandLine(
        "make-mirror", _destination.Urls, "--endpoints", _source.Urls, "--prefix", Prefix, mode);

    private ChildProcess StartMirror()
    {
        _mirrors.Add(new ChildProcess(CommandLine("--standby")));
        return _mirrors[^1];
    }

    private static async Task<bool> WriteAsync(QuorateClient source, Random random, LeaseId lease, long count)
    {
        var (first, value) = (random.Next(Keys), $"{count}".PadRight(random.Next(1000)));
        Op[] operations = random.Next(50) switch
        {
            0 => [new Op.Delete(KeyRange.Between(KeyOf(first), KeyOf(first + random.Next(1, 600))))],
            < 5 => [.. Enumerable.Range(first, 128).Select(i => new Op.Put(KeyOf(i), value))],
            < 15 => [new Op.Put(KeyOf(first), value, new() { Lease = lease })],
            < 25 => [new Op.Delete(KeyOf(first % 5))],
            _ => [new Op.Put(KeyOf(first % 5), value)],
        };
        try
        {
            await Task.WhenAll(source.Kv.TxnAsync(new Txn { Then = operations }), Task.Delay(5));
            return true;
        }
        catch (QuorateException e)
        {
            Console.WriteLine($"a write failed: {e.Message}");
            return false;
        }

        static string KeyOf(int number) => $"{Prefix}{number:D4}";
    }
}
