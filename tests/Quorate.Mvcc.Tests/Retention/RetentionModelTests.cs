using static Quorate.Mvcc.Tests.RetentionModel;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Compares three stores with a model of history retention. At random times, the first store frees compacted history,
/// takes a checkpoint or reloads. The second never frees compacted history. The third has no retention policies. Freed
/// memory is overwritten to detect use after free.
/// </summary>
public sealed class RetentionModelTests : IDisposable
{
    private readonly MemoryRecordStore _files = new();
    private readonly RetentionModel _model = new();
    private readonly StoreDriver _plain = new();
    private readonly StoreDriver _lazy = new();
    private readonly List<(ReadView View, Change[] Changes, Dictionary<string, long> Floors)> _views = [];
    private readonly StateMachineOptions _options;
    private StoreDriver _eager;
    private (StateCheckpoint State, byte[] Expected)? _checkpoint;
    private long _nowMs;
    private bool _compactsPrefixes;

    public RetentionModelTests()
    {
        _options = Checkpoints.Options(_files);
        _eager = new StoreDriver(_options);
    }

    public static TheoryData<int> MoreSeeds => [.. Enumerable.Range(1, 16).Except([1, 9])];

    [Theory]
    [MemberData(nameof(MoreSeeds))]
    [Trait("Tier", "Nightly")]
    public void Retained_history_matches_the_model_with_more_seeds(int seed) =>
        Retained_history_matches_the_model(seed);

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void Retained_history_matches_the_model(int seed)
    {
        var (random, program) = (new Random(seed), new byte[12_000]);
        random.NextBytes(program);
        var (maker, retained) = (new CommandMaker(program), 0L);
        _compactsPrefixes = seed > 8;
        Run(new FeatureLevelCommand(_compactsPrefixes ? FloorTable.PrefixLevel : Stamp.FirstLevel));
        for (var step = 0; !maker.IsDone; step++)
        {
            _nowMs = step < 30 ? 0 : Math.Max(_nowMs, RetentionTests.StartMs) + (random.Next(3) * 500);
            var command = Choose(random, maker);

            // The third store compacts all keys alike, so it cannot read what the others can.
            Run(_compactsPrefixes && command is TxnCommand ? new PutCommand(Bytes(maker.Key()), default) : command);
            retained = Math.Max(retained, _eager.State.Stats.RetainedBytes);
            Assert.Equal(_lazy.State.Hash, _eager.State.Hash);
            var bytes = _model.Changes.Sum(static one => (long)Record.CostOf(one.Key.Length, one.Value.Length));
            Assert.Equal((bytes, bytes), (_lazy.State.Stats.KeptBytes, _eager.State.Stats.KeptBytes));
            Assert.Equal(bytes - _plain.State.Stats.KeptBytes, _eager.State.Stats.RetainedBytes);
            CheckSpace(_lazy.State.Board.Current);
            CheckSpace(_eager.State.Board.Current);
            StepViews(random);
            for (var steps = random.Next(12); steps > 0; steps--)
            {
                _eager.State.CompactStep(random.Next(1, 1500));
            }

            StepCheckpoint(random);
        }

        Assert.InRange(retained, 1000, long.MaxValue);
    }

    public void Dispose()
    {
        _views.ForEach(static open => open.View.Dispose());
        _checkpoint?.State.Dispose();
        _eager.Dispose();
        _lazy.Dispose();
        _plain.Dispose();
    }

    private static void Check(ReadView view, Change[] changes, Dictionary<string, long> floors, Random random)
    {
        var (history, end) = (view.History, random.GetItems(changes, 1)[0]);
        Assert.Equal(changes, history.Changes(0, long.MaxValue).Select(Change.Of).Reverse());
        Assert.Equal(
            changes.TakeWhile(one => one != end).Where(one => one.Revision >= end.Revision - 9),
            history.Changes(end.Revision - 9, end.Revision, end.Sub).Select(Change.Of).Reverse());
        Assert.Equal(
            Enumerable.Reverse(changes).OrderBy(static one => one.Key, StringComparer.Ordinal),
            history.Keys(new KeySpan(KeyRange.FromKey, KeyRange.FromKey)).SelectMany(Chain));
        foreach (var key in CommandMaker.Keys)
        {
            var at = random.NextInt64(Math.Max(1, floors[key] - 1), view.Revision.Value + 1);
            var read = history.Range(new RangeQuery(Bytes(key), default) { Revision = at });
            var expected = changes.LastOrDefault(one => one.Key == key && one.Revision <= at);
            Assert.Equal(floors[key], history.FloorOf(Bytes(key).Span, []));
            var plain = view.Range(new RangeQuery(Bytes(key), default) { Revision = at });
            var compact = view.Root.FeatureLevel < FloorTable.PrefixLevel
                ? view.CompactRevision
                : view.Root.LastCompaction;
            Assert.Equal(at < Math.Max(floors[key], compact.Value), plain.Error == ReadError.Compacted);
            Assert.Equal(at < floors[key] ? ReadError.Compacted : ReadError.None, read.Error);
            Assert.Equal(
                at >= floors[key] && expected is { IsDelete: false } ? expected.Value : null,
                read.Kvs.Select(static kv => Text(kv.Value)).SingleOrDefault());
        }
    }

    private static IEnumerable<Change> Chain(KeptVersion latest)
    {
        for (KeptVersion? next = latest; next is { } version; next = version.Older)
        {
            yield return Change.Of(version);
        }
    }

    // Describes what etcd clients can see: the HashKV result, the key versions in a backup, and watch events with their
    // previous values.
    private static List<string> DescribeForEtcd(StateMachine state)
    {
        using var view = state.OpenView();
        var hash = view.BeginHash(0, out _)!;
        Assert.False(hash.Step(int.MaxValue));
        List<string> lines = [$"{hash.Result}", .. view.ReadVersions().Select(static one => $"{one}")];
        using var changes = ChangeReader.OfLog(view, view.CompactRevision.Value, view.CompactRevision.Value);
        while (changes.MoveNext())
        {
            lines.Add($"{changes.Version.Copy()} after {changes.PreviousVersion?.Copy()}");
        }

        return lines;
    }

    private void CheckSpace(StoreRoot root)
    {
        foreach (var (policy, space) in root.Tables.Policies.Prefixes.Zip(root.Space))
        {
            var all = _model.Changes.FindAll(one => one.Key.StartsWith(Text(policy.Prefix), StringComparison.Ordinal));
            var live = all.GroupBy(static one => one.Key).Select(Enumerable.Last).Where(static one => !one.IsDelete);
            Assert.Equal(
                (all.Sum(CostOf), live.Sum(CostOf), live.Sum(static one => (long)Record.CostOf(one.Key.Length, 0))),
                (space.Stored, space.Live, space.LiveKeys));
            Assert.Equal(
                all.Sum(static one => (long)Record.CostOf(one.Key.Length, 0)), space.LiveKeys + space.HistoryKeys);
        }

        static long CostOf(Change one) => Record.CostOf(one.Key.Length, one.Value.Length);
    }

    private Command Choose(Random random, CommandMaker maker)
    {
        var prefix = Bytes(random.GetItems(Prefixes, 1)[0]);
        return random.Next(100) switch
        {
            < 4 => PolicyCommand.ForPrefix(prefix, random.Next(2) * random.Next(1, 60)),
            < 7 => new PurgeCommand(Bytes(maker.Key()), default),
            < 8 when !prefix.IsEmpty => new PurgeCommand(prefix, KeyRange.PrefixEnd(prefix.Span)),
            < 11 when _nowMs > 0 => new ExpireHistoryCommand(_nowMs),
            < 13 when _compactsPrefixes => PolicyCommand.ForPrefix(prefix, maxKeys: random.Next(3) * 1000),
            < 19 when _compactsPrefixes =>
                new CompactPrefixCommand(prefix, Math.Max(1, _plain.State.CurrentRevision.Value - random.Next(20))),
            _ => maker.Command(_plain.State.CurrentRevision.Value),
        };
    }

    private void Run(Command command)
    {
        var revision = _plain.State.CurrentRevision.Value;
        var result = RetentionTests.Apply(_eager, command, _nowMs);
        RetentionTests.Apply(_lazy, command, _nowMs);
        switch (command)
        {
            case PolicyCommand { MaxKeys: { } max, Name: var name }:
                _ = max > 0 ? _model.Limited.Add(Text(name)) : _model.Limited.Remove(Text(name));
                break;
            case CompactPrefixCommand prefix:
                _model.Compact(_model.LastCompaction, _nowMs, (Text(prefix.Prefix), prefix.Revision));
                break;
            case PolicyCommand policy:
                _model.SetPolicy(Text(policy.Name), policy.KeepHistorySeconds!.Value, _nowMs);
                break;
            case PurgeCommand purge:
                _model.Purge(new KeySpan(purge.Key, purge.RangeEnd), revision);
                break;
            case ExpireHistoryCommand:
                _model.Compact(_model.LastCompaction, _nowMs);
                break;
            case CompactCommand compact
                when (compact.Revision ?? revision) is var to && to > _model.LastCompaction && to <= revision:
                _model.Compact(to, _nowMs);
                break;
            default:
                var expected = RetentionTests.Apply(_plain, command, _nowMs);
                Assert.Equal(TwinQuery.Lines(expected, command), TwinQuery.Lines(result, command));
                using (var view = _plain.State.OpenView())
                {
                    var written = view.ReadVersions().Where(one => one.Kv.ModRevision.Value > revision);
                    _model.Changes.AddRange(written.Select(one => Change.Of(one, _nowMs)));
                }

                return;
        }

        Assert.Equal(ApplyError.None, result.Error);
        _plain.Apply(new CompactCommand(_model.CompactRevision));
        _plain.CompactFully();
        Assert.Equal(DescribeForEtcd(_plain.State), DescribeForEtcd(_eager.State));
    }

    private void StepViews(Random random)
    {
        if (random.Next(12) == 0 && _model.Changes.Count > 0)
        {
            _views.Add((_eager.State.OpenView(), [.. _model.Changes], new(_model.Floors)));
        }
        else if (random.Next(6) is var at && at < _views.Count)
        {
            Check(_views[at].View, _views[at].Changes, _views[at].Floors, random);
            _views[at].View.Dispose();
            _views.RemoveAt(at);
        }
    }

    private void StepCheckpoint(Random random)
    {
        if (_checkpoint is not var (taken, expected))
        {
            var begins = random.Next(15) == 0;
            _checkpoint = begins ? (_eager.State.BeginCheckpoint(rewrites: true), SnapshotOf(_lazy.State)) : null;
            return;
        }

        taken.Step(random.Next(1, 1000));
        if (taken.Root is null && random.Next(8) > 0)
        {
            return;
        }

        Assert.Equal(expected, Checkpoints.Export(Checkpoints.Finish(taken), _options));
        Assert.Equal(SnapshotOf(_lazy.State), SnapshotOf(_eager.State));
        taken.Dispose();
        _checkpoint = null;
        if (random.Next(8) is < 2 and var source)
        {
            var root = source == 0
                ? Checkpoints.Take(_eager.State)
                : Checkpoints.Import(SnapshotOf(_lazy.State), _options);
            _eager.Dispose();
            _eager = new StoreDriver(Checkpoints.Load(root, _options));
        }
    }
}
