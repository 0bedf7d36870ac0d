using System.Text;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator.Tests;

/// <summary>
/// Tests that the simulator's watch checker detects wrong event streams. The tests record real watch events, and then
/// drop or repeat some of them.
/// </summary>
public sealed class WatchCheckerTests : IWatchOwner, IDisposable
{
    private readonly StateMachine _machine = new(new StateMachineOptions());
    private readonly ModelStore _model = new();
    private readonly List<(IReadOnlyList<WatchEvent> Changes, long UpTo)> _told = [];
    private readonly WatchHub _hub;
    private readonly WatchChecker _checker;
    private ulong _index;

    public WatchCheckerTests()
    {
        _hub = new WatchHub(_machine.OpenView, stepBytes: 1);
        _hub.Add(new Watcher(new WatchQuery("k"u8.ToArray(), "l"u8.ToArray()), this));
        _checker = new WatchChecker(_model, "k", "l") { Next = 2 };
        Put("k1");
        Put("k1", "k2");
        Put("k3");
    }

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Checker_accepts_all_events_delivered_in_revision_order()
    {
        _told.ForEach(told => _checker.Changed(told.Changes, told.UpTo));

        Assert.True(_checker.HasHeardAll);
    }

    [Fact]
    public void Checker_rejects_a_skipped_revision() =>
        Objects("not of", () => _checker.Changed(_told[1].Changes, _told[1].UpTo));

    [Fact]
    public void Checker_rejects_a_duplicate_event()
    {
        _checker.Changed(_told[0].Changes, _told[0].UpTo);

        Objects("hears more", () => _checker.Changed(_told[0].Changes, _told[0].UpTo));
    }

    [Fact]
    public void Checker_rejects_a_revision_that_lacks_some_of_its_events()
    {
        _checker.Changed(_told[0].Changes, _told[0].UpTo);

        Objects("and not of", () => _checker.Changed([_told[1].Changes[0]], _told[1].UpTo));
    }

    [Fact]
    public void Progress_notification_that_skips_an_undelivered_event_is_rejected()
    {
        _checker.Changed(_told[0].Changes, _told[0].UpTo);

        Objects("had heard all", () => _checker.Reached(_told[1].UpTo));
    }

    [Fact]
    public void A_compaction_error_for_history_that_was_not_compacted_is_rejected() =>
        Objects("history begins", () => _checker.Compacted(3));

    void IWatchOwner.Added(Watcher watcher, Revision at)
    {
    }

    bool IWatchOwner.TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        _told.Add((changes, upTo.Value));
        return true;
    }

    void IWatchOwner.Reached(Watcher? watcher, Revision revision)
    {
    }

    void IWatchOwner.Compacted(Watcher watcher, Revision oldest)
    {
    }

    private static void Objects(string because, Action told) =>
        Assert.Contains(because, Assert.Throws<CheckerException>(told).Message);

    private void Put(params string[] keys)
    {
        var operation = new Operation
        {
            Id = (int)++_index,
            Client = 0,
            Node = 0,
            Kind = OperationKind.MultiPut,
            InvokedUs = 0,
            Writes = [.. keys.Select(static key => new Pair(key, "v"))],
        };
        _model.Apply(_index, operation);
        var puts = keys.Select(static key => new TxnOperation.Put(new(Encoding.UTF8.GetBytes(key), "v"u8.ToArray())));
        var entry = new CommittedEntry(
            new AppliedId(1, _index), CommittedKind.Command,
            CommandCodec.ToBytes(new TxnCommand([], [.. puts], [])), WantsResult: false);
        _machine.ApplyBatch([entry], new NoSink());
        _hub.Pump(4);
    }

    private sealed class NoSink : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result)
        {
        }
    }
}
