using System.Runtime.CompilerServices;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Each test starts with a store that is compacted at revision 5. A policy retains 30 days of history for key "a",
/// which was written at revisions 2 and 4.
/// </summary>
public sealed class RetentionTests : IDisposable
{
    internal const long StartMs = 1_900_000_000_000;
    private const long DayMs = 86_400_000;

    private readonly MemoryRecordStore _files = new();
    private readonly StoreDriver _store;

    public RetentionTests()
    {
        _store = new StoreDriver(Checkpoints.Options(_files));
        _store.Apply(new FeatureLevelCommand(Stamp.FirstLevel));
        Run(PolicyCommand.ForPrefix(Bytes("a"), 30 * DayMs / 1000));
        Run(new PutCommand(Bytes("a"), Bytes("first")), afterMs: 1000);
        Run(new PutCommand(Bytes("b"), Bytes("other")), afterMs: 2000);
        Run(new PutCommand(Bytes("a"), Bytes("second")), afterMs: 3000);
        Run(new PutCommand(Bytes("b"), Bytes("other")), afterMs: 4000);
        Run(new CompactCommand(), afterMs: 5000);
    }

    private long RetainedBytes => _store.State.Stats.RetainedBytes;

    [Fact]
    public void After_the_clock_jumps_forward_each_ExpireHistoryCommand_advances_expiry_by_only_one_hour()
    {
        var entries = 0;
        for (; RetainedBytes > 0 && entries < 1000; entries++)
        {
            Run(new ExpireHistoryCommand(StartMs + (1000 * DayMs)));
        }

        Assert.Equal(30 * 24, entries);
    }

    [Theory]
    [InlineData(0L)]
    [InlineData(86_400L)]
    [InlineData(null)]
    public void Retained_history_can_be_freed_during_a_space_alarm(long? seconds)
    {
        Run(new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: true));
        Assert.Equal(Record.CostOf(1, "first".Length), RetainedBytes);

        Run(seconds is null ? Purge("a") : PolicyCommand.ForPrefix(Bytes("a"), seconds), afterMs: 2 * DayMs);

        Assert.Equal(_store.State.Stats.LiveBytes, _store.State.Stats.KeptBytes);
        Assert.Equal(5, _store.State.CurrentRevision.Value);
    }

    [Fact]
    public void Compaction_keeps_the_revision_for_the_oldest_time_that_a_retention_policy_covers()
    {
        Run(PolicyCommand.ForPrefix(Bytes("a"), 10), afterMs: 15_000);
        Run(new PutCommand(Bytes("b"), default), afterMs: 15_000);
        Run(new CompactCommand(), afterMs: 15_000);

        using var loaded = Load(SnapshotOf(_store.State));
        using var view = loaded.OpenView();

        Assert.Equal(5, view.History.RevisionAt(StartMs + 5000, "a"u8, []));
        Assert.Null(view.History.RevisionAt(StartMs + 2500, "a"u8, []));
        Assert.Null(view.History.RevisionAt(StartMs + 5000, "a"u8, "c"u8));
    }

    [Fact]
    public void Purge_is_rejected_only_if_it_would_compact_past_a_pinned_revision()
    {
        Run(new ClaimCommand(1, new Revision(5), TimeToLiveMs: 1000, "", []));
        Run(new PutCommand(Bytes("b"), default));

        Assert.Equal(ApplyError.Pinned, _store.Apply(Purge("b")).Error);
        Run(Purge("a"));
        Assert.Equal((5, 0), (_store.State.CompactRevision.Value, RetainedBytes));
    }

    [Fact]
    public void Purging_a_range_that_covers_earlier_purges_frees_space_under_the_purge_limit()
    {
        string[] keys = [.. "0123".Select(static digit => "a" + new string(digit, 1 << 20))];
        Array.ForEach([.. keys, .. keys], key => _store.Put(key, ""));

        Array.ForEach(keys[..3], key => Run(Purge(key)));

        Assert.Equal(ApplyError.TooManyPurges, _store.Apply(Purge(keys[3])).Error);
        Run(new PurgeCommand(Bytes("a0"), Bytes("a3")));
        Run(Purge(keys[3]));
    }

    [Fact]
    public void View_without_read_permission_hides_retained_history()
    {
        using var view = _store.State.OpenView();

        view.RestrictTo(UserPermissions.None);

        Assert.Null(view.History.Latest("a"u8));
        Assert.Empty(view.History.Changes(0, long.MaxValue));
        Assert.Throws<OutOfScopeException>(() => view.History.Keys(new KeySpan(Bytes("a"), Bytes("c"))).Any());
    }

    [Fact]
    public void Only_root_may_purge()
    {
        using var view = _store.State.OpenView();

        Assert.True(CommandPolicy.Allows(UserPermissions.Root, Purge("a"), view));
        Assert.False(CommandPolicy.Allows(UserPermissions.Of([]), Purge("a"), view));
    }

    [Fact]
    public void Corrupt_old_version_of_a_key_is_detected_and_newer_versions_stay_readable()
    {
        Checkpoints.Take(_store.State);
        var bytes = _files.Files.Single().Bytes;
        bytes[bytes.AsSpan().IndexOf("first"u8)]++;
        using var view = _store.State.OpenView();

        Assert.Throws<InvalidDataException>(() => new ValueScrub(1, 5).Step(view, int.MaxValue));
        Assert.Throws<InvalidDataException>(() => new RecordAudit(view, null).Step(view, int.MaxValue));
        view.HideHistoryBefore(new Revision(4));
        Assert.Equal(2, view.ReadVersions(static (_, _) => true, VersionSet.All).Count());
        Assert.Equal(5, view.CompactRevision.Value);
    }

    [Fact]
    public void A_snapshot_is_rejected_if_its_retained_history_starts_after_its_compact_revision()
    {
        _store.State.Amend(static meta => meta with { CompactRevision = new Revision(4) });

        Assert.Throws<StateFormatException>(() => Load(SnapshotOf(_store.State)));
    }

    [Fact]
    public void Snapshot_with_retained_and_purged_history_matches_the_fixture()
    {
        Run(Purge("b"));

        HexFile.Demand("state-floors", "one kept version, three ranges, a purge", SnapshotOf(_store.State), Sources());
        using var loaded = Load(HexFile.Read("state-floors"));
        using var view = loaded.OpenView();
        Assert.Equal("first"u8, view.History.Latest("a"u8)!.Value.Before!.Value.Copy().Value.Span);
    }

    public void Dispose() => _store.Dispose();

    internal static ApplyResult Apply(StoreDriver store, Command command, long unixMs)
    {
        var stamp = new Stamp(unixMs, AuthorKind.User, "bob"u8);
        store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, default, stamp));
        store.Flush();
        return store.Results[^1];
    }

    private static string Sources([CallerFilePath] string path = "") => Path.Join(Path.GetDirectoryName(path), "..");

    private static PurgeCommand Purge(string key) => new(Bytes(key), default);

    private void Run(Command command, long afterMs = 0) =>
        Assert.Equal(ApplyError.None, Apply(_store, command, StartMs + afterMs).Error);
}
