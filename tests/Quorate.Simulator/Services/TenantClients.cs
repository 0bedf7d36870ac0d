using System.Net;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>
/// Tenants whose limits fit the quota. The greedy ones overwrite, delete, copy and pin in bursts, while a modest one
/// fills its <c>max-bytes</c> and a client without limits overwrites a key.
/// </summary>
/// <remarks>
/// Invariants: no tenant makes another client's write fail for space, and deletes always pass. With the default
/// retention, no write fails for space at all; any other retention is never shortened. Live data raises NOSPACE.
/// </remarks>
internal sealed class TenantClients(SimCluster cluster, int greedyCount, SimRandom random)
{
    public const long QuotaBytes = 512 << 10;

    private const int ValueBytes = 3000, ModestKeys = 80;
    private const string Modest = "modest/", Unlimited = "unlimited/";

    private readonly SimServer?[] _servers = new SimServer[cluster.Plan.Machines];
    private int _modestKeys;
    private ulong _pins;

    public bool HasDefaultHistory { get; } = random.Chance(0.5);

    public void OnStarted(SimNode node, NodeHost host) => _servers[node.Number] = new SimServer(
        node, host, cluster.OptionsOf(node.Number), random.Fork($"threads {node.Number} {node.Lives}"));

    /// <summary>Sets the policies, and starts the clients. They run until the faults end.</summary>
    public void Begin()
    {
        var first = cluster.Nodes[0];
        Complete(first, PolicyCommand.ForPrefix(Bytes(Modest), maxBytes: ModestKeys * (ValueBytes + 10)));
        foreach (var prefix in Enumerable.Range(0, greedyCount).Select(static number => $"greedy{number}/"))
        {
            Complete(first, PolicyCommand.ForPrefix(Bytes(prefix), maxBytes: 4 * ValueBytes, maxKeys: 10));
        }

        cluster.RunUntil(
            () => cluster.Nodes.TrueForAll(node => node.Member!.Tables.Policies.Prefixes.Length > greedyCount),
            20 * cluster.Plan.ElectionTimeoutUs, "policies at every member");
        Repeat(150_000, SendBurst);
        Repeat(300_000, server => Send(server, Put(Unlimited, HasDefaultHistory ? 5 * ValueBytes : 1)));
        Repeat(500_000, server =>
        {
            if (_modestKeys < ModestKeys)
            {
                Send(server, Put($"{Modest}{_modestKeys++}"));
            }
        });
    }

    /// <summary>Checks that the modest tenant gets all of its space, and that live data then fills the quota.</summary>
    public void RequireSpace(IReadOnlyList<SimNode> members)
    {
        var node = random.Pick(members.ToArray());
        while (_modestKeys < ModestKeys)
        {
            Check(Complete(node, Put($"{Modest}{_modestKeys++}")), mayExceed: false);
        }

        var isCompacted = node.Member!.Machine.CompactRevision != Revision.NeverCompacted;
        Require(HasDefaultHistory || !isCompacted, "a retention that the operator set was shortened");
        Complete(node, new ClaimCommand(++_pins, Revision.None, TransactionLimits.PinMsMax, "", []));
        for (var number = 0; HasDefaultHistory && number < 20; number++)
        {
            Check(Complete(node, Put(Unlimited, 5 * ValueBytes)), mayExceed: false);
        }

        for (var number = 0; Complete(node, Put($"{Unlimited}{number}", 5 * ValueBytes)) is null; number++)
        {
            Require(node.Member.Machine.Stats.KeptBytes < QuotaBytes, "the store has grown beyond its quota");
        }

        Require(node.Member.Tables.Alarms.StopsPuts, "a full store has raised no alarm");
        Check(Complete(node, new DeleteRangeCommand(KeyRange.FromKey, KeyRange.FromKey)), mayExceed: false);
        Require(Complete(node, new CompactCommand())?.Result?.Error != ApplyError.Pinned, "a pin keeps the store full");
        foreach (var alarm in node.Member.Tables.Alarms.Alarms)
        {
            Complete(node, new AlarmCommand(alarm, IsRaised: false));
        }
    }

    private static PutCommand Put(string key, int bytes = ValueBytes) => new(Bytes(key), new byte[bytes]);

    private static void Require(bool holds, string violation)
    {
        if (!holds)
        {
            throw new CheckerException("Tenants", violation);
        }
    }

    private void Check(Failure? error, bool mayExceed)
    {
        var isOverShare = error?.Reason == LimitRejections.Space;
        var isAllowed = error?.Code switch
        {
            FailureCode.LimitExceeded => mayExceed && !(isOverShare && HasDefaultHistory),
            var code => code != FailureCode.QuotaExceeded,
        };
        Require(isAllowed, $"a write failed for space: {error?.Message}");
        if (isOverShare)
        {
            cluster.Table.Count(FaultKind.ShareExceeded);
        }
    }

    private void Repeat(long meanUs, Action<SimServer> call) =>
        cluster.Events.After(1 + random.Exponential(meanUs), () =>
        {
            if (cluster.IsFaulty)
            {
                Repeat(meanUs, call);
                if (random.Pick(_servers) is { Node.IsUp: true } server)
                {
                    call(server);
                }
            }
        });

    private void SendBurst(SimServer server)
    {
        var prefix = $"greedy{random.Below(greedyCount)}/";
        var (put, kind) = (Put($"{prefix}{random.Below(3)}"), random.Below(8));
        var copy = new KeyEdit.Copy(put.Key, Bytes($"{prefix}0"), IsPrefix: false, IsMove: true, Overwrites: true);
        server.Executor.Start(async () => Check(
            (await server.Services.Edits.RunAsync(copy, isDryRun: false, default, OptionsAt(server))).Rejected,
            mayExceed: true));
        Command command = kind switch
        {
            0 => new ClaimCommand(++_pins, Revision.None, TransactionLimits.PinMsMax, "", []),
            1 => new DeleteRangeCommand(Bytes(prefix), KeyRange.PrefixEnd(Bytes(prefix))),
            2 => Put(prefix + new string('k', ValueBytes / 2), bytes: 0),
            3 => new TxnCommand([], [new TxnOperation.Put(put)], []),
            4 => new CommitCommand { Puts = [put] },
            5 => put with { Value = default, IgnoreValue = true },
            _ => put,
        };
        for (var left = random.Chance(0.05) ? 60 : 2; left > 0; left--)
        {
            Send(server, command, mayExceed: StoreCost.Of(command) > 0);
        }
    }

    private void Send(SimServer server, Command command, bool mayExceed = false) => server.Executor.Start(async () =>
        Check((await server.Services.Kv.WriteAsync(command, OptionsAt(server))).Rejected, mayExceed));

    // Sends a command until it is applied or is rejected for space, and returns its error.
    private Failure? Complete(SimNode node, Command command)
    {
        var (server, isDone) = (_servers[node.Number]!, false);
        Failure? error = null;
        server.Executor.Start(async () =>
        {
            while (!isDone)
            {
                error = (await server.Services.Kv.WriteAsync(command, OptionsAt(server))).Rejected;
                isDone = error is null or { Result: not null }
                    or { Code: FailureCode.QuotaExceeded or FailureCode.LimitExceeded or FailureCode.Compacted };
                await Task.Delay(TimeSpan.FromMilliseconds(10), server.Executor.Time);
            }
        });
        cluster.RunUntil(() => isDone, 60 * cluster.Plan.ElectionTimeoutUs, $"result of a {command.GetType().Name}");
        return error;
    }

    private CallOptions OptionsAt(SimServer server)
    {
        var timeout = TimeSpan.FromMicroseconds(4 * cluster.Plan.ElectionTimeoutUs);
        var caller = new Caller(new Credentials(IPAddress.Loopback));
        return new CallOptions(Deadline.After(server.Executor.Time, timeout), caller) { Wait = timeout };
    }
}
