using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>Every revision has a time and an author, and times never decrease.</summary>
public sealed class StampTests : IDisposable
{
    private const long Start = 1_800_000_000_000, Hour = 3_600_000, Day = 24 * Hour, Year = 365 * Day;

    private static readonly PutCommand Write = new(Bytes("k"), Bytes("v"));
    private readonly StoreDriver _store = new();

    public StampTests() => _store.Apply(new FeatureLevelCommand(Stamp.FirstLevel));

    private StoreRoot Root => _store.State.Board.Current;

    private IEnumerable<long> Times => StampsOf(_store.State).Select(static one => one.Stamp.UnixMs - Start);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Time_and_author_of_a_revision_survive_compaction_and_checkpoints_and_snapshots(int seed)
    {
        var (random, program) = (new Random(seed), new byte[8000]);
        random.NextBytes(program);
        var (maker, options) = (new CommandMaker(program), Checkpoints.Options(new MemoryRecordStore()));
        var (model, last, disk) = (new Dictionary<long, RevisionStamp>(), Start, new StoreDriver(options));
        disk.Apply(new FeatureLevelCommand(Stamp.FirstLevel));
        while (!maker.IsDone)
        {
            var (before, time) = (Root.Revision, last + random.Next(model.Count == 0 ? 0 : -50_000, 100_000));
            var stamp = random.Next(3) == 0
                ? Stamp.OfExpiry(time, random.NextInt64())
                : new Stamp(time, AuthorKind.User, Bytes(new string('u', random.Next(1, 30))).Span);
            var command = maker.Command(before.Value);
            Apply(disk, command, stamp);
            if (Apply(_store, command, stamp).Revision != before)
            {
                model[Root.Revision.Value] = stamp.Copy() with { UnixMs = last = Math.Max(last, time) };
            }

            disk.State.CompactStep(random.Next(1, 2000));
            Assert.All(StampsOf(disk.State), one => Assert.Equal(model[one.Revision], one.Stamp));
            var asked = last - random.Next(300_000);
            var expected = model.Where(one => one.Value.UnixMs <= asked).Select(static one => one.Key).Append(1).Max();
            Assert.InRange(
                disk.State.Board.Current.RevisionAt(asked).AtOrBefore,
                expected >= Root.CompactRevision.Value ? expected : 0, expected);
            if (random.Next(10) == 0)
            {
                var (root, snapshot) = (Checkpoints.Take(disk.State), SnapshotOf(_store.State));
                Assert.Equal(snapshot, Checkpoints.Export(root, options));
                root = random.Next(2) == 0 ? root : Checkpoints.Import(snapshot, options);
                disk.Dispose();
                disk = new StoreDriver(Checkpoints.Load(root, options));
            }
        }

        disk.Dispose();
        Assert.True(model.Count > 50);
    }

    [Theory]
    [InlineData(new[] { 0, Year, Year + 5 }, 10, new long[] { 0, 10, 10, 11 })]
    [InlineData(new[] { 0, Hour }, 10, new long[] { 0, 10, 11 })]
    [InlineData(new[] { 0, Year, 3 * Year }, 10, new long[] { 0, 10, 10, 11 })]
    [InlineData(new[] { 0, Year, Year + Day }, Day, new[] { 0, Day, Day, Day + 1 })]
    [InlineData(new[] { Year }, 10, new long[] { 10, 11 })]
    [InlineData(new long[] { 0, 5 }, -Day, new long[] { 0, 5, 5 })]
    [InlineData(new[] { 0, Day }, 1 - Start, new[] { 0, Day, Day })]
    [InlineData(new[] { 0, Day, 2 * Day }, Hour, new[] { 0, Day, 2 * Day, 2 * Day })]
    public void Clock_correction_lowers_timestamps_only_if_the_clock_had_jumped_forward(
        long[] written, long now, long[] expected)
    {
        Array.ForEach(written, PutAt);

        _store.Apply(new CorrectClockCommand(Root.LastStampMs, Start + now));
        PutAt(now + 1);

        Assert.Equal(expected, Times);
    }

    [Fact]
    public void Stale_write_timestamp_or_stale_clock_correction_does_not_move_time_backward()
    {
        Array.ForEach([0, Hour, 10, Hour + 1], PutAt);

        _store.Apply(new CorrectClockCommand(Start + Hour, Start + 10));

        Assert.Equal([0, Hour, Hour, Hour + 1], Times);
    }

    [Fact]
    public void Timestamps_stay_ordered_after_hundreds_of_clock_jumps()
    {
        for (var now = 0; now < 400; now++)
        {
            Array.ForEach([now, Year], PutAt);
            _store.Apply(new CorrectClockCommand(Root.LastStampMs, Start + now));
        }

        using var loaded = Load(SnapshotOf(_store.State));
        Assert.Equal(Times.Order(), Times);
        Assert.Equal((399, 257), (Times.Last(), Root.Tables.Clock.Rows));
        Assert.Equal(StampsOf(_store.State), StampsOf(loaded));
    }

    [Fact]
    public void A_write_without_a_timestamp_inherits_the_time_of_the_previous_revision()
    {
        _store.Apply(Write);
        PutAt(0);
        _store.Apply(Write);

        Assert.Equal(
            [new(0, AuthorKind.Unknown, ""), new(Start, AuthorKind.User, "bob"), new(Start, AuthorKind.Unknown, "")],
            StampsOf(_store.State).Select(static one => one.Stamp));
        Assert.Equal(new RevisionBounds(0, 3, Start), Root.RevisionAt(Start - 1));
        Assert.Equal(new RevisionBounds(4, 5, 0), Root.RevisionAt(Start));
    }

    [Theory]
    [InlineData(0UL)]
    [InlineData(1UL)]
    public void A_retry_with_a_different_timestamp_and_author_is_applied_only_once(ulong floor)
    {
        var head = new CommandHead(Session: 1, Request: 1) { Floor = floor };
        Apply(_store, Write, new Stamp(Start, AuthorKind.Address, "::1"u8), head);

        var retry = Apply(_store, Write, new Stamp(Start + 1, AuthorKind.Address, "127.0.0.1"u8), head);

        Assert.Equal(ApplyError.None, retry.Error);
        Assert.Equal([0], Times);
    }

    [Fact]
    public void Revision_authors_are_still_recorded_when_the_table_of_interned_names_is_full()
    {
        var names = Enumerable.Range(0, 8000).Select(static at => $"{at}".PadRight(509)).ToList();

        names.ForEach(name => Apply(_store, Write, new Stamp(Start, AuthorKind.User, Bytes(name).Span)));

        Assert.Equal(names, StampsOf(_store.State).Select(static one => one.Stamp.Author));
        Assert.False(Root.Authors.Pack(new Stamp(Start, AuthorKind.User, "new"u8)).IsInterned);
    }

    [Fact]
    public void A_put_with_a_timestamp_still_qualifies_for_the_apply_fast_path()
    {
        var stamp = Stamp.OfExpiry(Start, 255);
        var bytes = CommandCodec.ToBytes(Write, default, stamp);

        Assert.True(CommandCodec.IsBrief(bytes) && PutReader.FindPlainBody(bytes) > 0);
        Assert.True(CommandHead.StampOf(bytes).IsBy("00000000000000ff"u8));
        Assert.True(CommandHead.StampOf(bytes).IsBy("ff"u8));
        Assert.DoesNotContain(
            Enumerable.Range(0, bytes.Length), length => CommandCodec.TryRead(bytes.AsSpan(0, length), out _, out _));
    }

    public void Dispose() => _store.Dispose();

    internal static List<(long Revision, RevisionStamp Stamp)> StampsOf(StateMachine state)
    {
        using var view = state.OpenView();
        return [.. StampList.Read(view).Select(static one => (one.Revision, Stamp.Read(one.Stamp.Span).Copy()))];
    }

    private static ApplyResult Apply(StoreDriver store, Command command, in Stamp stamp, CommandHead head = default)
    {
        store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command, head, stamp));
        store.Flush();
        return store.Results[^1];
    }

    private void PutAt(long ms) => Apply(_store, Write, new Stamp(Start + ms, AuthorKind.User, "bob"u8));
}
