using System.Net;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;
using static Quorate.Simulator.OperationBook;
using static Quorate.Simulator.RevisionChecker;

namespace Quorate.Simulator;

/// <summary>
/// Clients that write, revert, copy, move, compact, purge and set policies through the real service layer. Meanwhile,
/// one machine's wall clock is repeatedly set wrong by days and then corrected.
/// </summary>
internal sealed class HistoryClients(SimCluster cluster, int count, SimRandom random)
{
    private const string Editor = "editor-";
    private const long MinuteMs = 60_000, DayMs = 86_400_000, IdleMsMax = 30 * DayMs;

    private readonly SimServer?[] _servers = new SimServer[cluster.Plan.Machines];
    private readonly int _wrongMachine = random.Below(cluster.Plan.Machines);
    private TimeSpan _clockError;
    private int _requests;
    private long _leases;

    private RevisionChecker Checker => cluster.Checker.Revisions!;

    private RevisionState State => Checker.Model.State;

    /// <summary>Starts the clients and the clock jumps. They run until the faults end.</summary>
    public void Begin()
    {
        Repeat(100_000 / count, Send);
        Repeat(5_000_000, () =>
        {
            // Set a clock back only once every member has a timestamped revision. Until then, a member trusts the
            // earlier of two clocks that disagree, which would be the wrong clock here.
            var sign = cluster.Nodes.TrueForAll(HasStamps) ? random.Pick([1, -1]) : 1;
            SetClockError(TimeSpan.FromDays(_clockError == TimeSpan.Zero ? sign * random.Between(3, 400) : 0));
        });
    }

    public void OnStarted(SimNode node, NodeHost host) => _servers[node.Number] = new SimServer(
        node, host, cluster.OptionsOf(node.Number), random.Fork($"threads {node.Number} {node.Lives}"));

    /// <summary>
    /// Checks that once all clocks are correct again, a write at any member is stamped with the real time.
    /// </summary>
    public void RequireRecovery(IReadOnlyList<SimNode> members)
    {
        SetClockError(TimeSpan.Zero);
        cluster.RunFor(4_000_000);
        foreach (var server in members.Select(node => _servers[node.Number]!))
        {
            var (revision, sentMs, lastMs) = (State.Revision, Checker.RealMs, State.Current.Stamp.UnixMs);
            server.Executor.Start(() => WriteAsync(server, new PutCommand(Bytes("unlimited"), Bytes("v"))));
            cluster.RunUntil(
                () => State.LastChange("unlimited", State.Revision) > revision, 20 * cluster.Plan.ElectionTimeoutUs,
                "write at every member");
            var offMs = State.Current.Stamp.UnixMs - sentMs;
            var isDelayed = State.Current.Stamp.UnixMs == lastMs && HasJumpThatLooksIdle();
            Require(Math.Abs(offMs) < 1000 || isDelayed, $"all clocks are right, but a new stamp is {offMs} ms off");
        }

        var editors = State.Revisions.Select(static one => one.Stamp.Author)
            .Where(static author => author?.StartsWith(Editor, StringComparison.Ordinal) == true).ToList();
        Require(editors.Distinct().Count() == editors.Count, $"one of {editors.Count} edits was applied twice");
    }

    private static bool HasStamps(SimNode node) => node.IsUp && node.Member!.Machine.Board.Current.LastStampMs > 0;

    // Whether stamps that were already ahead have jumped by up to 30 more days. That delays their correction, and they
    // stand still until then (docs/format/stamps.md).
    private bool HasJumpThatLooksIdle()
    {
        var future = State.Revisions.Select(static one => one.Stamp.UnixMs)
            .Where(unixMs => unixMs > Checker.RealMs + DayMs).ToList();
        return future.Zip(future.Skip(1)).Any(static pair => pair.Second - pair.First is > MinuteMs and <= IdleMsMax);
    }

    private void Repeat(long meanUs, Action action) => cluster.Events.After(1 + random.Exponential(meanUs), () =>
    {
        if (cluster.IsFaulty)
        {
            action();
            Repeat(meanUs, action);
        }
    });

    private void SetClockError(TimeSpan error)
    {
        cluster.Trace(cluster.Nodes[_wrongMachine], $"has a clock that is {error.Days} days off");
        cluster.Table.Count(FaultKind.WallJump);
        cluster.Nodes[_wrongMachine].JumpWall(error - _clockError);
        _clockError = error;
    }

    private void Send()
    {
        if (random.Chance(0.7))
        {
            Call(server => WriteAsync(server, DrawCommand()));
            return;
        }

        // Sometimes send the same edit again to a random member, to simulate a retry that may overtake the original.
        var (edit, editor) = (DrawEdit(), $"{Editor}{++_requests}");
        Call(server => EditAsync(server, edit, editor));
        if (random.Chance(0.3))
        {
            cluster.Events.After(random.Exponential(20_000), () => Call(server => EditAsync(server, edit, editor)));
        }
    }

    private void Call(Func<SimServer, Task> call)
    {
        if (random.Pick(_servers) is { Node.IsUp: true } server)
        {
            server.Executor.Start(() => call(server));
        }
    }

    private Task<Failure?> WriteAsync(SimServer server, Command command) => server.CallAsync(
        new Login(random.Pick(["alice", "bob", null])), command, caller => WriteAsync(server, command, caller),
        DrawAddress());

    private async Task<Failure?> WriteAsync(SimServer server, Command command, Caller caller)
    {
        var isStamped = server.Host.Member.Machine.FeatureLevel >= Stamp.FirstLevel;
        var options = DrawOptions(server, caller);
        var outcome = await server.Services.Kv.WriteAsync(command, options);
        if (outcome.TryGet(out var done, out _) && isStamped && (command is PutCommand or TxnCommand
            || (command is DeleteRangeCommand && done.Deleted > 0)))
        {
            CheckAuthor(done.Revision.Value, options.Caller);
        }

        return outcome.Rejected;
    }

    private Task<Failure?> EditAsync(SimServer server, KeyEdit edit, string editor) => server.CallAsync(
        new Login(editor), edit is KeyEdit.Copy ? OperationTable.Copy : OperationTable.Revert,
        caller => EditAsync(server, edit, editor, caller), DrawAddress());

    private async Task<Failure?> EditAsync(SimServer server, KeyEdit edit, string editor, Caller caller)
    {
        var (edits, options) = (server.Services.Edits, DrawOptions(server, caller) with { RequestId = Bytes(editor) });
        var isStamped = server.Host.Member.Machine.FeatureLevel >= Stamp.FirstLevel;
        var sent = State;
        EditResult? preview = null;
        if (random.Chance(0.3)
            && (await edits.RunAsync(edit, isDryRun: true, default, options)).TryGet(out preview, out _))
        {
            EditChecker.Check(State, edit, preview, isDryRun: true);
            await Task.Delay(TimeSpan.FromMilliseconds(random.Below(100)), server.Executor.Time);
        }

        var outcome = await edits.RunAsync(edit, isDryRun: false, preview?.Preview, options);
        if (!outcome.TryGet(out var result, out var error))
        {
            EditChecker.CheckRejection(State, edit, error, sent);
            cluster.Table.Count(FaultKind.EditRejected);
            return error;
        }

        EditChecker.Check(State, edit, result, isDryRun: false);
        if (result.IsReplayed)
        {
            cluster.Table.Count(FaultKind.EditReplayed);
            return null;
        }

        RequireSame((preview ?? result).Changes.Select(Describe), result.Changes.Select(Describe), "a previewed edit");
        if (result.Revision > 0 && isStamped)
        {
            CheckAuthor(result.Revision, options.Caller);
            cluster.Table.Count(edit switch
            {
                _ when result.Skipped.Any(one => one.Reason == SkipReason.LeaseEnded) => FaultKind.EndedLeaseSkipped,
                KeyEdit.Revert => FaultKind.KeysReverted,
                KeyEdit.Undo => FaultKind.RevisionUndone,
                _ => FaultKind.KeysCopied,
            });
        }

        return null;
    }

    private void CheckAuthor(long revision, Caller caller)
    {
        var stamp = State[revision].Stamp;
        var (kind, author) = caller.User is { } user
            ? (AuthorKind.User, user)
            : (AuthorKind.Address, $"{caller.Credentials.Address}");
        Require((stamp.Kind, stamp.Author) == (kind, author), $"{author} wrote revision {revision}, which has {stamp}");
    }

    // For any address but loopback, the check for admin access would resolve the members' host names.
    private IPAddress DrawAddress() => IPAddress.Parse($"127.0.0.{random.Between(1, 3)}");

    private CallOptions DrawOptions(SimServer server, Caller caller)
    {
        var timeout = TimeSpan.FromMicroseconds(random.Between(2, 6) * cluster.Plan.ElectionTimeoutUs);
        return new CallOptions(Deadline.After(server.Executor.Time, timeout), caller) { Wait = timeout };
    }

    private Command DrawCommand()
    {
        var (keys, prefix) = (RevisionState.DrawSpan(random), Bytes(random.Pick(RevisionState.Prefixes)));
        return random.Below(100) switch
        {
            0 => new PurgeCommand(keys.Key, keys.RangeEnd),
            < 4 => PolicyCommand.ForPrefix(prefix, keepHistorySeconds: random.Pick([0, 1, 3, 10, 86_400])),
            < 7 => PolicyCommand.ForPrefix(
                prefix, maxBytes: random.Pick([0, 0, 80, 160]), maxKeys: random.Pick([0, 0, 2, 4])),
            < 12 => new CompactCommand(State.DrawRevision(random)),
            < 16 => new LeaseGrantCommand(++_leases, random.Between(1, 3)),
            < 26 => new DeleteRangeCommand(keys.Key, keys.RangeEnd),
            < 40 => new TxnCommand(
                [], [.. RevisionState.In(keys).Select(key => new TxnOperation.Put(DrawPut(key)))], []),
            _ => DrawPut(random.Pick(RevisionState.AllKeys)),
        };
    }

    private PutCommand DrawPut(string key) => new(
        Bytes(key), Bytes(random.Chance(0.1) ? "same" : $"v{++_requests}{new string('x', random.Below(40))}"),
        random.Chance(0.2) ? Math.Max(0, _leases - random.Below(2)) : 0);

    private KeyEdit DrawEdit()
    {
        var (keys, revision, isPrefix) =
            (RevisionState.DrawSpan(random), State.DrawRevision(random), random.Chance(0.5));
        var names = isPrefix ? RevisionState.Prefixes[1..] : RevisionState.AllKeys;
        KeyEdit edit = random.Below(10) switch
        {
            0 => new KeyEdit.Delete(keys),
            < 4 => new KeyEdit.Revert(keys, StorePoint.AtRevision(revision)),
            < 7 => new KeyEdit.Undo(revision, isPrefix ? keys : null),
            _ => new KeyEdit.Copy(
                Bytes(random.Pick(names)), Bytes(random.Pick(names)), isPrefix, IsMove: random.Chance(0.5),
                Overwrites: random.Chance(0.6))
            { Prunes = isPrefix && random.Chance(0.2) },
        };
        var (excluded, includesLeased) = (RevisionState.DrawSpan(random), random.Chance(0.3));
        var excludes = edit.Reads is [] || edit.Reads.Any(named => named.Contains(excluded.Key.Span));
        return edit with { Rules = new(excludes && random.Chance(0.5) ? [excluded] : [], includesLeased) };
    }
}
