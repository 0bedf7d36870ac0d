using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;
using State = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Checks history queries and edits against a model that records the state at every revision. Only the prefix "a" has a
/// policy that retains history after compaction.
/// </summary>
public sealed class HistoryModelTests : IDisposable
{
    private const long StartMs = 1L << 41;

    private readonly StoreDriver _store = new(Tiny);
    private readonly List<State> _states = [State.Empty, State.Empty];
    private readonly List<(long Revision, string Key)> _changes = [];
    private long _compacted;

    private int Current => _states.Count - 1;

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Paginated_history_queries_and_edits_match_the_model(int seed)
    {
        var random = new Random(seed);
        Run(new FeatureLevelCommand(8));
        Run(PolicyCommand.ForPrefix(Bytes("a"), keepHistorySeconds: 86_400));
        for (var step = 0; step < 150; step++)
        {
            Write(new CommitCommand
            {
                Puts = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Put(Key(), $"{random.Next(2)}"))],
                Removes = random.Next(3) == 0 ? [Prefix(Key()[..2])] : [],
            });
            if (random.Next(8) == 0)
            {
                _compacted = Run(new CompactCommand()).Revision.Value;
                _store.CompactFully();
            }

            var prefix = $"a{Key()[1..random.Next(1, 4)]}";
            var query = new HistoryQuery(Prefix(prefix)) { Limit = random.Next(5), VisitsMax = 1 << random.Next(10) };
            CheckChanges(query with { LimitPerRevision = random.Next(3) }, prefix, Revision(), Revision());
            CheckDiff(query, prefix, Revision(), Revision());
            CheckUndo(Math.Max(2, Current - random.Next(3)));
            var target = Revision();
            CheckEdit(
                new KeyEdit.Revert(Prefix(prefix), StorePoint.AtTime(StartMs + target)),
                Restore(Under(prefix, _states[target], _states[^1]), _states[target]));
        }

        string Key() => $"{"aaab"[random.Next(4)]}{random.Next(3)}{random.Next(3)}";

        int Revision() => random.Next(1, Current + 1);
    }

    private static KeySpan Prefix(string prefix) => new(Bytes(prefix), KeyRange.PrefixEnd(Bytes(prefix).Span));

    private static string? Text(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } some ? Encoding.ASCII.GetString(some.Span) : null;

    private static string Show(KeyTransition item) =>
        $"{Text(item.Key)} {Text(item.Before?.Value)}>{Text(item.After?.Value)}";

    private static IEnumerable<string> Under(string prefix, State one, State other) =>
        one.Keys.Union(other.Keys).Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Order();

    private string? At(long revision, string key) => _states[(int)revision].GetValueOrDefault(key);

    private State Restore(IEnumerable<string> keys, State old) =>
        _states[^1].RemoveRange(keys).SetItems(old.Where(pair => keys.Contains(pair.Key)));

    private void CheckChanges(HistoryQuery query, string prefix, int since, int until)
    {
        var allowed = query.LimitPerRevision > 0 ? (int)query.LimitPerRevision : int.MaxValue;
        var expected =
            from change in _changes
            where change.Revision >= since && change.Revision <= until
                && change.Key.StartsWith(prefix, StringComparison.Ordinal)
            group change.Key by change.Revision into keys
            orderby keys.Key descending
            from key in keys.Order().Take(allowed).Index()
            select (keys.Key, $"{key.Item} {At(keys.Key - 1, key.Item)}>{At(keys.Key, key.Item)}",
                key.Index + 1 == allowed ? keys.LongCount() - allowed : 0);

        query = query with { From = StorePoint.AtTime(StartMs + since), To = StorePoint.AtRevision(until) };

        Assert.Equal(
            expected, ReadAll(ChangeListing.Select, query).Select(item => (item.Revision, Show(item), item.Omitted)));
    }

    private void CheckDiff(HistoryQuery query, string prefix, int first, int second) => Assert.Equal(
        from key in Under(prefix, _states[first], _states[second])
        where At(first, key) != At(second, key)
        select $"{key} {At(first, key)}>{At(second, key)}",
        ReadAll(
            DiffListing.Select, query with { From = StorePoint.AtRevision(first), To = StorePoint.AtRevision(second) })
            .Select(Show));

    private void CheckUndo(int revision)
    {
        var keys = _changes.Where(change => change.Revision == revision).Select(static change => change.Key).ToList();
        HistoryError? error = revision <= _compacted && keys.Any(static key => key[0] == 'b') ? HistoryError.NotAllKept
            : keys.Any(key => At(revision, key) != At(Current, key)) ? HistoryError.Overwritten
            : null;
        CheckEdit(
            new KeyEdit.Undo(revision), error is null ? Restore(keys, _states[revision - 1]) : _states[^1], error);
    }

    private void CheckEdit(KeyEdit edit, State expected, HistoryError? error = null)
    {
        using var view = _store.State.OpenView();
        var plan = EditPlan.Create(view, edit, nowMs: 0);
        Assert.Equal(error, plan.Fault?.Error);
        Assert.Equal(expected.SequenceEqual(_states[^1]), plan.ToCommit() is null);
        if (plan.ToCommit() is { } commit)
        {
            Assert.Equal(TransactionLimits.SizeOf(commit), plan.Bytes);
            Write(commit);
        }

        Assert.Equal(expected.ToList(), _states[^1].ToList());
    }

    private List<KeyTransition> ReadAll(Func<ReadView, HistoryQuery, long, VersionSelection> select, HistoryQuery query)
    {
        List<KeyTransition> items = [];
        do
        {
            using var view = _store.State.OpenView();
            var page = select(view, query, 0);
            Assert.Null(page.Fault);
            Assert.InRange(page.Pairs.Count, 0, query.PageSize);
            items.AddRange(page.Copy());
            query = query with { Cursor = page.Cursor };
        }
        while (!query.Cursor.IsEmpty);

        return items;
    }

    private void Write(CommitCommand commit)
    {
        var removed = _states[^1].Keys.Where(key => commit.Removes.Any(span => span.Contains(Bytes(key).Span)));
        var puts = commit.Puts.Select(static put => KeyValuePair.Create(Text(put.Key)!, Text(put.Value)!));
        _states.Add(_states[^1].RemoveRange(removed).SetItems(puts));
        _changes.AddRange(removed.Union(puts.Select(static put => put.Key)).Select(key => ((long)Current, key)));
        Assert.Equal(Current, Run(commit).Revision.Value);
    }

    private ApplyResult Run(Command command)
    {
        var stamp = command is FeatureLevelCommand ? default : new Stamp(StartMs + Current, AuthorKind.User, "bob"u8);
        _store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, default, stamp));
        _store.Flush();
        Assert.Equal(ApplyError.None, _store.Results[^1].Error);
        return _store.Results[^1];
    }
}
