using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Runs <c>make-mirror --standby</c> between two clusters under load. With --etcd, the source is etcd. Each round, in a
/// seeded order, kills the mirror and both leaders, starts a second mirror, and compacts the source while the
/// destination is down. The mirror must recover by itself. Then the source is wiped, restored and rolled back, each
/// with the mirror up and down. The standby must keep its data until the mirror is forced. <c>--verify</c> must pass
/// under load after each step, and both sides must be equal at the end.
/// </summary>
internal sealed class Standby : ICheck
{
    private const string Prefix = "data/", Following = "following changes", Halted = "the standby keeps its keys";
    private const int Keys = 3000, ParallelPuts = 100;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly CheckContext _context;
    private readonly int _seed, _rounds;
    private readonly StandbySource _source;
    private readonly Cluster _destination;
    private readonly List<ChildProcess> _mirrors = [];
    private RepeatedCalls _writes = null!;

    // Each value starts with the number of times that the source has lost data.
    private volatile int _losses;

    public Standby(CheckContext context)
    {
        (_context, _source) = (context, new StandbySource(context));
        (_seed, _rounds) = (context.Number("--seed", 1), context.Number("--rounds", 10, whenShort: 1));
        _destination = context.NewCluster(nodes: 3, "destination", portOffset: 50);
    }

    public async Task<bool> RunAsync()
    {
        // These limits are below those that the mirror starts with.
        _destination.Flags = ["--max-txn-ops", "40", "--max-request-bytes", "65536"];
        await Task.WhenAll(_source.StartAsync(), _destination.StartAllAsync());
        await using var source = new QuorateClient(_source.Cluster.Urls);
        await using var destination = new QuorateClient(_destination.Urls);
        var random = new Random(_seed);
        var (choices, lease) = (new Random(random.Next()), await source.Lease.GrantAsync(TimeSpan.FromDays(1)));
        await FillAsync(source);
        try
        {
            _writes = new("writes to mirror", workers: 1, (_, count) => WriteAsync(source, choices, lease.Id, count));
            Registers[] ofSource = _source.IsEtcd ? [] : [new(_source.Cluster)];
            var passed = await _context.RunStepsAsync(
                _source.IsEtcd ? _destination : _source.Cluster, [_writes, new Registers(_destination), .. ofSource],
                [
                    new("start the mirror", () => Task.Run(() => StartMirror().AwaitLine(Following))),
                    .. Enumerable.Range(0, _rounds).SelectMany(_ => Verified(Faults(source))),
                ]);

            // The lease does not survive a wipe.
            _writes = new("writes to mirror", workers: 1, (_, count) => WriteAsync(source, choices, default, count));
            passed = passed && await _context.RunStepsAsync(
                _destination, [_writes],
                Enumerable.Range(0, (_rounds + 4) / 5).SelectMany(_ => Verified(Disasters(source, destination))));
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

        IEnumerable<Step> Verified(Step[] steps)
        {
            random.Shuffle(steps);
            return steps.Select(step => new Step(step.Name, async () =>
            {
                await step.Run();
                await AwaitMirroredAsync(source, destination);
                using var verify = new ChildProcess(CommandLine("--verify"));
                var exitCode = await verify.AwaitExitAsync(2 * Limit);
                _context.Require(exitCode == 0, $"--verify failed with --seed {_seed}:\n{verify.Output}");
            }));
        }
    }

    // These keys never change, so the load cannot delete most of the standby during a compaction.
    private static async Task FillAsync(QuorateClient source)
    {
        foreach (var puts in Enumerable.Range(0, Keys + 200).Select(i => new Op.Put($"{Prefix}old/{i}", "")).Chunk(128))
        {
            await source.Kv.TxnAsync(new Txn { Then = puts });
        }
    }

    private static async Task<List<(Bytes Key, Bytes Value, bool IsLeased)>> ReadAsync(QuorateClient client) =>
    [
        .. from kv in (await client.Kv.GetAsync(KeyRange.Prefix(Prefix))).KeyValues
           where kv.Key != $"{Prefix}__quorate_mirror__"
           select (kv.Key, kv.Value, kv.Lease != LeaseId.None),
    ];

    private static async Task<string> AwaitMirroredAsync(QuorateClient source, QuorateClient destination)
    {
        var key = $"{Prefix}mark/{Guid.NewGuid()}";
        await source.Kv.PutAsync(key, "");
        await Cluster.WaitAsync("mirrored key", Limit, async () => await destination.Kv.GetAsync(key) is { Count: 1 });
        return key;
    }

    private static async Task<long> ReadRevisionAsync(QuorateClient client) =>
        (await client.Kv.GetAsync(Prefix)).Header.Revision;

    // After a wipe, the source has thousands of revisions to make up.
    private static async Task<long> AdvanceAsync(QuorateClient source)
    {
        await Task.WhenAll(Enumerable.Range(0, ParallelPuts).Select(_ => source.Kv.PutAsync("other", "")));
        return await ReadRevisionAsync(source);
    }

    private Step[] Faults(QuorateClient source) =>
    [
        new("kill the mirror", () => RestartMirrorAsync(AwaitWritesAsync, "Resuming")),
        new("kill the source's leader", () => _source.KillLeaderAsync(source, AwaitWritesAsync)),
        new("kill the destination's leader", KillDestinationLeaderAsync),
        new("start a second mirror", TakeOverAsync),
        new("compact during an outage", () => RestartMirrorAsync(() => CompactAsync(source), "has compacted")),
    ];

    private Step[] Disasters(QuorateClient source, QuorateClient destination) =>
    [
        .. from loss in Enum.GetValues<StandbySource.Loss>()
           from isMirrorDown in (bool[])[false, true]
           select new Step(
               $"{loss} of the source, with the mirror {(isMirrorDown ? "down" : "up")}",
               () => LoseDataAsync(source, destination, loss, isMirrorDown)),
    ];

    private async Task LoseDataAsync(
        QuorateClient source, QuorateClient destination, StandbySource.Loss loss, bool isMirrorDown)
    {
        await _source.BackUpAsync(loss);
        await AwaitWritesAsync();
        var lost = await AwaitMirroredAsync(source, destination);
        if (isMirrorDown)
        {
            _mirrors[^1].Kill();
        }

        var revision = await ReadRevisionAsync(source);
        await _source.ReplaceDataAsync(loss, whileDown: () => _losses++);
        await AwaitWritesAsync();
        if (isMirrorDown)
        {
            // The revision no longer shows the loss. After a wipe, neither does the history.
            await Cluster.WaitAsync("later revision", Limit, async () => await AdvanceAsync(source) > revision + 1);
            await (loss == StandbySource.Loss.Wipe
                ? source.Kv.CompactAsync(await ReadRevisionAsync(source))
                : Task.CompletedTask);
            StartMirror();
        }

        _mirrors[^1].AwaitLine(Halted);
        await RestartMirrorAsync(AwaitWritesAsync, Halted, follows: false);
        var kept = await ReadAsync(destination);
        _context.Require(
            kept.Count > Keys && kept.Exists(one => one.Key == lost)
            && !kept.Exists(one => $"{one.Value}".StartsWith($"{_losses}/", StringComparison.Ordinal)),
            $"The standby followed the source after a {loss} with --seed {_seed}.");

        await (loss == StandbySource.Loss.Wipe ? FillAsync(source) : Task.CompletedTask);
        _mirrors[^1].Kill();
        StartMirror("--force").AwaitLine(Following);
        await RestartMirrorAsync(static () => Task.CompletedTask, "Resuming");
    }

    private async Task RestartMirrorAsync(Func<Task> outage, string expected, bool follows = true)
    {
        _mirrors[^1].Kill();
        await outage();
        var mirror = StartMirror();
        await _destination.StartAllAsync();
        mirror.AwaitLine(expected);
        _ = follows ? mirror.AwaitLine(Following) : null;
    }

    private async Task CompactAsync(QuorateClient source)
    {
        await _destination.KillAllAsync();
        await AwaitWritesAsync();
        await source.Kv.CompactAsync(await ReadRevisionAsync(source));
    }

    private async Task KillDestinationLeaderAsync()
    {
        await (await _destination.WaitForLeaderAsync(Limit)).KillAsync();
        await AwaitWritesAsync();
        await _destination.StartAllAsync();
        await _destination.WaitForHealthAsync(Limit);
    }

    private Task<int> TakeOverAsync()
    {
        StartMirror().AwaitLine(Following);
        _mirrors[^2].AwaitLine("has taken over");
        return _mirrors[^2].AwaitExitAsync();
    }

    private Task AwaitWritesAsync() => _writes.WaitForMoreAsync(50, Limit);

    private string[] CommandLine(params string[] flags) => _context.Build.CommandLine(
        ["make-mirror", _destination.Urls, "--endpoints", _source.Cluster.Urls, "--prefix", Prefix, .. flags]);

    private ChildProcess StartMirror(params string[] flags)
    {
        _mirrors.Add(new ChildProcess(CommandLine(["--standby", .. flags])));
        return _mirrors[^1];
    }

    private async Task<bool> WriteAsync(QuorateClient source, Random random, LeaseId lease, long count)
    {
        var (first, value) = (random.Next(Keys), $"{_losses}/{count}".PadRight(random.Next(1000)));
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
