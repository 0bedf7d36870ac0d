using System.Text;
using Quorate.Mvcc;

namespace Quorate.Node.Tests;

public sealed class WatchHubTests : IDisposable
{
    private readonly StateMachine _machine = new(new StateMachineOptions { ChunkBytes = 4096 });
    private readonly WatchHub _hub;
    private readonly Owner _owner = new();
    private ulong _index;

    public WatchHubTests() => _hub = new WatchHub(_machine.OpenView, stepBytes: 1 << 20);

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Watcher_receives_changes_made_after_its_creation()
    {
        Put("a", "1");
        Watch("a");
        Put("a", "2");
        Put("b", "3");
        Delete("a");

        Pump();

        Assert.Equal(["added 2", "a=2@3 -a@5 |5"], _owner.Told);
    }

    [Fact]
    public void Changes_of_one_revision_come_together_and_in_order()
    {
        Watch("a", "z");
        Txn(("b", "1"), ("a", "2"));

        Pump();

        Assert.Equal(["added 1", "b=1@2 a=2@2 |2"], _owner.Told);
    }

    [Fact]
    public void Previous_value_is_the_one_from_before_the_whole_revision()
    {
        Put("a", "1");
        Watch("a", withBefore: true);
        Apply(new TxnCommand(
            [],
            [new TxnOperation.Put(PutOf("a", "2")), new TxnOperation.DeleteRange(new(Encoding.UTF8.GetBytes("a")))],
            []));

        Pump();

        Assert.Equal("1 1", string.Join(' ', _owner.Changes.Single().Select(
            static change => Encoding.UTF8.GetString(change.Before!.Value.Value.Span))));
    }

    [Fact]
    public void Watcher_from_a_past_revision_receives_the_history_and_then_new_events()
    {
        Put("a", "1");
        Put("a", "2");
        Watch("a");
        Watch("a", from: 2, withBefore: true);
        Pump();
        Put("a", "3");

        Pump();

        Assert.Equal(["added 3", "added 3", "a=1@2 a=2(1)@3 |3", "a=3(2)@4 |4", "a=3(2)@4 |4"], _owner.Told);
    }

    [Fact]
    public void Watcher_of_a_future_revision_receives_nothing_older()
    {
        Watch("a", from: 4);
        Put("a", "1");
        Put("a", "2");
        Put("a", "3");
        Put("a", "4");

        Pump();

        Assert.Equal(["added 1", "a=3@4 a=4@5 |5"], _owner.Told);
    }

    [Fact]
    public void Filters_leave_out_writes_or_deletes()
    {
        _hub.Add(new Watcher(Query("a", "") with { NoPuts = true }, _owner));
        _hub.Add(new Watcher(Query("a", "") with { NoDeletes = true }, _owner));
        Put("a", "1");
        Delete("a");

        Pump();

        Assert.Equal(["added 1", "added 1", "a=1@2 |3", "-a@3 |3"], _owner.Told);
    }

    [Fact]
    public void Slow_stream_loses_no_events_and_does_not_delay_other_streams()
    {
        var quick = new Owner();
        Watch("a");
        _hub.Add(new Watcher(Query("a", ""), quick));
        _owner.HasRoom = false;
        Put("a", "1");
        Pump();
        Put("a", "2");
        Pump();
        _owner.HasRoom = true;
        _hub.Resume(_owner);

        Pump();

        Assert.Equal(["added 1", "a=1@2 |2", "a=2@3 |3"], quick.Told);
        Assert.Equal(["added 1", "a=1@2 a=2@3 |3"], _owner.Told);
    }

    [Fact]
    public void Watcher_at_a_compacted_revision_is_notified_of_the_oldest_available_revision()
    {
        Put("a", "1");
        Put("a", "2");
        Put("a", "3");
        Apply(new CompactCommand(3));
        Watch("a", from: 2);
        Watch("a", from: 3);

        Pump();

        Assert.Equal(["added 4", "added 4", "compacted 3", "a=2@3 a=3@4 |4"], _owner.Told);
    }

    [Fact]
    public void Slow_watcher_is_notified_when_its_unread_events_are_compacted()
    {
        Watch("a");
        _owner.HasRoom = false;
        Put("a", "1");
        Put("a", "2");
        Pump();
        Apply(new CompactCommand(3));
        _owner.HasRoom = true;
        _hub.Resume(_owner);

        Pump();

        Assert.Equal(["added 1", "compacted 3"], _owner.Told);
    }

    [Fact]
    public void Progress_is_reported_only_when_no_watcher_is_behind()
    {
        var watcher = Watch("a");
        Put("a", "1");
        _hub.Ask(_owner, [watcher], null);
        Pump();
        _owner.HasRoom = false;
        Put("a", "2");
        Pump();
        _hub.Ask(_owner, [watcher], watcher);

        Pump();

        Assert.Equal(["added 1", "a=1@2 |2", "all at 2"], _owner.Told);
    }

    [Fact]
    public void Pending_progress_notification_waits_for_a_newly_added_watcher_to_catch_up()
    {
        Put("a", "1");
        _hub.Ask(_owner, [Watch("b")], about: null);
        _owner.HasRoom = false;
        Watch("a", from: 2);

        Pump();

        Assert.Equal(["added 2", "added 2"], _owner.Told);
    }

    [Fact]
    public void Removed_watcher_receives_nothing()
    {
        var watcher = Watch("a");
        Put("a", "1");

        _hub.Remove(watcher);

        Pump();
        Assert.Equal(["added 1"], _owner.Told);
    }

    [Fact]
    public void Large_history_is_delivered_in_batches_without_duplicates()
    {
        var value = new string('x', 1000);
        for (var i = 0; i < 3000; i++)
        {
            Put($"k{i % 7}", value);
        }

        Watch("k", "l", from: 2);
        Pump();

        Assert.True(_owner.Changes.Count > 2);
        Assert.Equal(
            Enumerable.Range(2, 3000).Select(static at => (long)at),
            _owner.Changes.SelectMany(static piece => piece).Select(static change => change.Kv.ModRevision.Value));
    }

    // No event is lost or duplicated while keys are written and watch streams block and resume at random.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Watchers_receive_every_event_although_their_streams_block_at_random(int seed)
    {
        var random = new Random(seed);
        var owners = new List<Owner>();
        var written = new List<string>();
        for (var step = 0; step < 3000; step++)
        {
            switch (random.Next(10))
            {
                case < 5:
                    Put($"{(char)('a' + random.Next(6))}", $"{step}");
                    using (var view = _machine.OpenView())
                    {
                        written.Add($"{view.Revision}");
                    }

                    break;
                case 5 when owners.Count < 20:
                    var owner = new Owner();
                    owners.Add(owner);
                    _hub.Add(new Watcher(Query("a", "z"), owner));
                    break;
                case 6 when owners.Count > 0:
                    var one = owners[random.Next(owners.Count)];
                    one.HasRoom = !one.HasRoom;
                    _hub.Resume(one);
                    break;
                default:
                    _hub.Pump(1);
                    break;
            }
        }

        owners.ForEach(static owner => owner.HasRoom = true);
        owners.ForEach(_hub.Resume);
        Pump();

        Assert.NotEmpty(owners);
        Assert.All(owners, owner => Assert.Equal(
            written.Where(revision => long.Parse(revision, null) > owner.AddedAt),
            owner.Changes.SelectMany(static piece => piece).Select(static change => $"{change.Kv.ModRevision}")));
    }

    private static WatchQuery Query(string key, string end) =>
        new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(end));

    private Watcher Watch(string key, string end = "", long from = 0, bool withBefore = false)
    {
        var watcher = new Watcher(Query(key, end) with { From = from, WithBefore = withBefore }, _owner);
        _hub.Add(watcher);
        return watcher;
    }

    private void Pump()
    {
        while (_hub.Pump(1) > 0)
        {
        }
    }

    private void Put(string key, string value) => Apply(PutOf(key, value));

    private void Delete(string key) => Apply(new DeleteRangeCommand(Encoding.UTF8.GetBytes(key)));

    private void Txn(params (string Key, string Value)[] puts) => Apply(new TxnCommand(
        [], [.. puts.Select(static put => new TxnOperation.Put(PutOf(put.Key, put.Value)))], []));

    private static PutCommand PutOf(string key, string value) =>
        new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private void Apply(Command command) => _machine.ApplyBatch(
        [new CommittedEntry(new AppliedId(1, ++_index), CommittedKind.Command, CommandCodec.ToBytes(command), false)],
        new NoSink());

    private sealed class NoSink : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result)
        {
        }
    }

    private sealed class Owner : IWatchOwner
    {
        public List<string> Told { get; } = [];

        public List<IReadOnlyList<WatchEvent>> Changes { get; } = [];

        public bool HasRoom { get; set; } = true;

        public long AddedAt { get; private set; }

        public void Added(Watcher watcher, Revision at)
        {
            AddedAt = at.Value;
            Told.Add($"added {at}");
        }

        public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
        {
            if (HasRoom)
            {
                Changes.Add(changes);
                Told.Add($"{string.Join(' ', changes.Select(Print))} |{upTo}");
            }

            return HasRoom;
        }

        public void Reached(Watcher? watcher, Revision revision) =>
            Told.Add($"{(watcher is null ? "all" : "one")} at {revision}");

        public void Compacted(Watcher watcher, Revision oldest) => Told.Add($"compacted {oldest}");

        private static string Print(WatchEvent change) => change.IsDelete
            ? $"-{Text(change.Kv.Key)}@{change.Kv.ModRevision}"
            : $"{Text(change.Kv.Key)}={Text(change.Kv.Value)}"
                + (change.Before is { } before ? $"({Text(before.Value)})" : "") + $"@{change.Kv.ModRevision}";

        private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
    }
}
