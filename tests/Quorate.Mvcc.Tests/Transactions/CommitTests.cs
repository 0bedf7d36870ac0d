using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>How a transaction commit detects conflicts and applies its writes.</summary>
public sealed class CommitTests : IDisposable
{
    private readonly StoreDriver _store = NewStore();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("+b", "b", false)]
    [InlineData("-b", "b", true)]
    [InlineData("-b +b", "b", false)]
    [InlineData("+c", "c", false)]
    [InlineData("+c -c", "c", true)]
    [InlineData("+c +b", "b", false)]
    public void Any_change_to_the_read_set_is_reported_as_a_conflict(string changes, string key, bool isDeleted)
    {
        var read = _store.Put("b", "same").Revision;
        foreach (var change in changes.Split(' '))
        {
            _ = change[0] == '+' ? _store.Put(change[1..], "same") : _store.Delete(change[1..]);
        }

        var conflict = _store.Commit(read, Span("x"), Span("b", "d")).Conflict!;

        Assert.Equal(Bytes(key), conflict.Key);
        Assert.Equal(Bytes("d"), conflict.Span.RangeEnd);
        Assert.Equal((isDeleted, _store.State.CurrentRevision), (conflict.IsDeleted, conflict.Revision));
        Assert.Null(_store.Get("written"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5000)]
    public void Commit_conflicts_only_with_changes_inside_the_range_that_it_read(int keys)
    {
        var read = _store.Apply(
            new CommitCommand { Puts = [.. Enumerable.Range(0, keys).Select(key => Put($"k{key}"))] }).Revision;
        _store.Put("j", "below");
        _store.Put("l", "its end");
        Assert.Equal(ApplyError.None, _store.Commit(read, Span("k", "l")).Error);

        // These puts are applied in the same batch as the commit.
        Array.ForEach(["kz", "ky", "ky", "kzz"], key => _store.Gather(Put(key)));
        var conflict = _store.Commit(read, Span("k", "l")).Conflict!;

        Assert.Equal(Bytes("ky"), conflict.Key);
        Assert.Equal(_store.Get("ky")!.Value.ModRevision, conflict.Revision);
    }

    [Fact]
    public void Commit_is_rejected_if_it_read_keys_at_a_compacted_or_future_revision()
    {
        var older = _store.Put("a", "1").Revision;
        var oldest = _store.Put("a", "2").Revision;
        _store.Delete("a");
        _store.Apply(new CompactCommand(oldest.Value));
        _store.CompactFully();

        Assert.Equal(ApplyError.BaseCompacted, _store.Commit(older, Span("b")).Error);
        Assert.Equal(ApplyError.Conflict, _store.Commit(oldest, Span("a")).Error);
        Assert.Equal(ApplyError.FutureRevision, _store.Commit(new Revision(99), Span("a")).Error);
        Assert.Equal(ApplyError.None, _store.Commit(older).Error);
    }

    [Fact]
    public void Commit_applies_deletes_then_puts_then_counter_increments()
    {
        Array.ForEach(["a", "b", "c"], key => _store.Put(key, "text"));

        var result = _store.Apply(new CommitCommand
        {
            Removes = [Span("a", "z"), Span("c")],
            Puts = [Put("a"), Put("a", "\0\0\0\0\0\0\0\x05")],
            Adjusts = [new(Bytes("a"), 2), new(Bytes("b"), long.MaxValue), new(Bytes("b"), 1)],
        });

        Assert.Equal((7, long.MinValue, 1), (_store.Counter("a"), _store.Counter("b"), result.Deleted));
        Assert.Equal(2, _store.Get("a")!.Value.Version);
        Assert.Null(_store.Get("c"));
    }

    [Fact]
    public void Adding_to_a_counter_keeps_the_lease_of_its_key()
    {
        _store.Apply(new LeaseGrantCommand(7, 60));
        _store.Apply(new PutCommand(Bytes("n"), new byte[8], Lease: 7));

        _store.Apply(Add("n", -1));

        Assert.Equal((-1, 7), (_store.Counter("n"), _store.Get("n")!.Value.Lease));
    }

    [Fact]
    public void Commit_that_is_rejected_writes_nothing()
    {
        var before = _store.Put("text", "abc").Revision;
        var commit = new CommitCommand { Puts = [Put("a")] };
        TxnCompare absent = new(Bytes("text"), default, CompareTarget.Version, CompareRelation.Equal);

        Assert.Equal(ApplyError.NotACounter, _store.Apply(commit with { Adjusts = [new(Bytes("text"), 1)] }).Error);
        Assert.Equal(ApplyError.ConditionFailed, _store.Apply(commit with { Conditions = [absent] }).Error);
        Assert.Equal(
            ApplyError.LeaseNotFound,
            _store.Apply(commit with { Puts = [Put("a"), Put("b") with { Lease = 9 }] }).Error);
        _store.Apply(new AlarmCommand(new Alarm(1, AlarmKind.NoSpace), IsRaised: true));
        Assert.Equal(ApplyError.NoSpace, _store.Apply(Add("n", 1)).Error);
        Assert.Equal(before, _store.State.CurrentRevision);
    }

    [Fact]
    public void Applying_a_command_truncated_at_any_byte_fails_as_malformed()
    {
        Command[] commands =
        [
            Add("n", 1) with { Label = "l", Reads = [Span("a", "b")], Puts = [Put("a")] },
            Claim(1, Span("a")), new ReleaseCommand(1), new ForgetCommand(1),
        ];
        _store.Results.Clear();
        foreach (var bytes in commands.Select(CommandCodec.ToBytes))
        {
            for (var length = 0; length < bytes.Length; length++)
            {
                _store.Gather(CommittedKind.Command, bytes.AsMemory(0, length));
            }
        }

        _store.Flush();

        Assert.All(_store.Results, result => Assert.Equal(ApplyError.Malformed, result.Error));
    }
}
