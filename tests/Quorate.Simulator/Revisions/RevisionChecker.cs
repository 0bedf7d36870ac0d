using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Raft;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>Checks logged timestamps against real time, and each member's history against the model.</summary>
internal sealed class RevisionChecker(SimCluster cluster, SimRandom random)
{
    // How far a timestamp may lag real time. This allows for process pauses and network delays, but still detects a
    // simulated wrong clock, which is off by days.
    private const long DelayMsMax = 30_000;
    private readonly Dictionary<EntryId, (Command?, CommandHead, RevisionStamp)> _entries = [];

    public RevisionModel Model { get; } = new(cluster.Table);

    public long RealMs => SimTime.Epoch.ToUnixTimeMilliseconds() + (cluster.Events.Now / 1000);

    public static void Require(bool holds, [InterpolatedStringHandlerArgument(nameof(holds))] Because because)
    {
        if (!holds)
        {
            throw new CheckerException("Revisions", because.ToString());
        }
    }

    public static void RequireSame(IEnumerable<string> expected, IEnumerable<string> actual, string what)
    {
        var (wanted, found) = expected.Append("the end").Zip(actual.Append("the end"))
            .FirstOrDefault(static pair => pair.First != pair.Second);
        Require(wanted == found, $"{what} has {found} in place of {wanted}");
    }

    public static string Describe(KeyTransition item) =>
        $"{Text(item.Key)}: {Content.Of(item.Before)} -> {Content.Of(item.After)}";

    public static IEnumerable<string> Diff(IEnumerable<string> keys, ModelRevision before, ModelRevision after) =>
        keys.Where(key => before[key] != after[key]).Select(key => $"{key}: {before[key]} -> {after[key]}");

    public void EntrySeen(EntryId id, ReadOnlySpan<byte> payload)
    {
        _ = CommandCodec.TryRead(payload, out var command, out _);
        _ = CommandHead.TryRead(payload, out var head, out _);
        var stamp = CommandHead.StampOf(payload).Copy();
        _entries[id] = (command, head, stamp);
        Require(!stamp.IsKnown || cluster.Checker.Features.HasRisen, $"{id} has a stamp before the upgrade");
        if (cluster.Plan.Voters > 1)
        {
            Require(command is not CorrectClockCommand, $"{id} corrects stamps, but only one clock was wrong");
            Require(
                !stamp.IsKnown || RealMs - stamp.UnixMs is >= -1 and <= DelayMsMax,
                $"the stamp of {id} is {stamp.UnixMs - RealMs} ms off");
        }

        if (command is LeaseRevokeCommand expiry && (stamp.IsKnown || Model.State.Current.Stamp.IsKnown))
        {
            // The log entry for a lease expiry must record the lease as its author. One exception: while the cluster
            // upgrades to the feature level that adds authors and timestamps, the entry may have neither. A new leader
            // may not have applied that upgrade yet.
            Require(
                (stamp.Kind, stamp.Author) == (AuthorKind.Lease, $"{expiry.Id:x16}")
                || (!stamp.IsKnown && !cluster.Upgrader.IsInForce(cluster.Nodes)),
                $"the expiry of lease {expiry.Id} at {id} has {stamp}");
        }
    }

    public void Committed(EntryId id)
    {
        var (command, head, stamp) = _entries.GetValueOrDefault(id);
        Model.Apply(command, head, stamp, cluster.History.AnswerAt(id.Index.Value).Ended.Id);
    }

    public void Applied(int node, ReadView view)
    {
        var (state, at) = (Model.At(view.Applied.Index), $"n{node + 1} at {view.Applied.Index}");
        var expected = (state.Revision, state.CompactRevision, state.Current.Stamp.UnixMs);
        var actual = (view.Revision.Value, view.CompactRevision.Value, view.Root.LastStampMs);
        Require(expected == actual, $"{at} has revision, compact revision and time {actual}, not {expected}");
        if (!cluster.IsFaulty || random.Chance(0.1))
        {
            _ = cluster.Nodes[node].Inspect(() =>
            {
                CheckPolicies(view, state, at);
                CheckChanges(view, state, at);
                CheckDiff(view, state, at);
                return true;
            });
        }
    }

    private static void CheckPolicies(ReadView view, RevisionState state, string at)
    {
        RequireSame(
            RevisionState.Prefixes.Where(state.Policies.ContainsKey)
                .Select(prefix => $"{prefix} {state.Policies[prefix]} {state.Current.UsageOf(prefix)}"),
            view.Root.Tables.Policies.Prefixes.Select((one, i) => $"{Text(one.Prefix)} {one} {view.Root.Usage[i]}"),
            at);
        foreach (var key in RevisionState.AllKeys)
        {
            var (floor, bounds) = (FloorOf(view, key), state.Floors[key]);
            Require(floor >= bounds.Min && floor <= bounds.Max, $"{at} keeps {key} from {floor}, outside {bounds}");
        }
    }

    // Compares a member's change history with the model. For each key, the history must list every change after the
    // revision that the key is compacted to. It must also list the put that was current at that revision, or a delete
    // made at exactly that revision.
    private void CheckChanges(ReadView view, RevisionState state, string at)
    {
        var author = random.Chance(0.2) ? state[state.DrawRevision(random)].Stamp.Author ?? "" : "";
        var sinceMs = random.Chance(0.3) ? state[state.DrawRevision(random)].Stamp.UnixMs : 0;
        var query = DrawQuery() with { Author = author, From = sinceMs > 0 ? StorePoint.AtTime(sinceMs) : null };
        var expected = new List<(long Revision, string Line)>();
        foreach (var key in RevisionState.In(query.Keys))
        {
            var floor = FloorOf(view, key);
            for (var change = state.LastChange(key, state.Revision); change > 0;)
            {
                var (before, after) = (change > floor ? state[change - 1][key] : null, state[change][key]);
                var (stamp, older) = (state[change].Stamp, state.LastChange(key, change - 1));
                if ((after is not null || change >= floor) && stamp.UnixMs >= sinceMs
                    && (author == "" || stamp.Author == author))
                {
                    expected.Add((change, $"{change} {stamp} {key}: {before} -> {after}"));
                }

                change = change > floor ? older : 0;
            }
        }

        var items = ReadAll(view, query, ChangeListing.Select);
        Require(items is not null, $"{at} cannot list its history");
        RequireSame(
            expected.OrderByDescending(static one => one.Revision).Select(static one => one.Line),
            items!.Select(static item => $"{item.Revision} {item.Stamp} {Describe(item)}"), $"the history of {at}");
        foreach (var item in items!.Where(static item => item.Before is not null))
        {
            Require(item.Revision > state.Floors[Text(item.Key)].PurgedAt, $"{at} shows the purged {Describe(item)}");
        }
    }

    private void CheckDiff(ReadView view, RevisionState state, string at)
    {
        var (from, to) = (state.DrawRevision(random), random.Pick([state.Revision, state.DrawRevision(random)]));
        var query = DrawQuery() with { From = StorePoint.AtRevision(from), To = StorePoint.AtRevision(to) };
        var keys = RevisionState.In(query.Keys).ToList();
        var floor = view.History.FloorOf(query.Keys.Key.Span, query.Keys.RangeEnd.Span);
        var isKept = from >= floor;
        if (state[from].Stamp is { IsKnown: true, UnixMs: var unixMs } && random.Chance(0.5))
        {
            // Start the diff at a time instead of a revision. The store maps the time to a revision by using
            // timestamps, which compaction can discard. Take the last change to the queried keys up to that time: if it
            // has no timestamp or was compacted, the diff is allowed to fail.
            unixMs += random.Below(20);
            (from, query) = (state.LastAt(unixMs), query with { From = StorePoint.AtTime(unixMs) });
            var last = keys.Max(key => state.LastChange(key, from));
            isKept = last > floor && state[last].Stamp.IsKnown;
        }

        if (ReadAll(view, query, DiffListing.Select) is not { } items)
        {
            Require(!isKept || to < floor, $"{at} has no diff from {query.From} to {to}, above its floor {floor}");
            return;
        }

        RequireSame(Diff(keys, state[from], state[to]), items.Select(Describe), $"the diff {from}-{to} of {at}");
        if (from < state.CompactRevision)
        {
            cluster.Table.Count(FaultKind.KeptHistoryRead);
            var range = view.Range(new RangeQuery(query.Keys.Key, query.Keys.RangeEnd) { Revision = from });
            Require(
                (range.Error == ReadError.Compacted) == (from < state.ReadFloorOf(query.Keys)),
                $"{at} answers a read of revision {from} in etcd's API with {range.Error}");
        }
    }

    private HistoryQuery DrawQuery() => new(RevisionState.DrawSpan(random))
    {
        Limit = random.Pick([0, 2, 20]),
        VisitsMax = random.Pick([16, 64, 1 << 18]),
    };

    private static long FloorOf(ReadView view, string key) => view.History.FloorOf(Bytes(key), []);

    private List<KeyTransition>? ReadAll(
        ReadView view, HistoryQuery query, Func<ReadView, HistoryQuery, long, VersionSelection> select)
    {
        List<KeyTransition> items = [];
        do
        {
            var page = select(view, query, RealMs);
            if (page.Fault is not null)
            {
                return null;
            }

            items.AddRange(page.Copy());
            query = query with { Cursor = page.Cursor };
        }
        while (!query.Cursor.IsEmpty);

        return items;
    }
}
