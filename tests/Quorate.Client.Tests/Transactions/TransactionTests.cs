using System.Data;
using Quorate.Client.Tests.Nodes;
using static Quorate.Client.Tests.Transactions.Patient;

namespace Quorate.Client.Tests.Transactions;

/// <summary>The reads, conflicts and commit of a single client transaction.</summary>
public sealed class TransactionTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly QuorateClient _client = new(node.Server.CallInvoker, Patient.Client);

    public async Task InitializeAsync()
    {
        var anew = new WriteBatch { Removes = [KeyRange.All], Puts = [("b", "1"), ("d", "2"), ("f", "3")] };
        await using var tx = _client.BeginTransaction(Options);
        tx.Apply(anew);
        await tx.CommitAsync();
    }

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Random_transactions_match_a_sorted_dictionary_model()
    {
        var random = new Random(1);
        var twin = new SortedDictionary<Bytes, long>();
        await _client.Kv.DeleteAsync(KeyRange.All);
        for (var round = 0; round < 100; round++)
        {
            await using var tx = _client.BeginTransaction(Options);
            for (var step = 0; step < 12; step++)
            {
                WriteBoth(tx);
                var (keys, inside) = Range();
                var how = new ScanOptions { Limit = random.Next(4), IsReverse = random.Next(2) == 0 };
                var expected = (how.IsReverse ? inside.Reverse() : inside).Take(how.Limit > 0 ? (int)how.Limit : 99);
                Assert.Equal(expected, await tx.ScanAsync(keys, how).Select(PairOf).ToListAsync());
            }

            await tx.CommitAsync();
            Assert.Equal([.. twin], (await _client.Kv.GetAsync(KeyRange.All)).KeyValues.Select(PairOf).ToList());
        }

        void WriteBoth(ITransaction tx)
        {
            var (key, number, (keys, inside)) = (Key(), random.NextInt64(long.MinValue, long.MaxValue), Range());
            switch (random.Next(5))
            {
                case 0:
                    tx.Remove(keys);
                    Array.ForEach(inside, pair => twin.Remove(pair.Key));
                    break;
                case < 3:
                    tx.Put(key, Counter.Encode(twin[key] = number));
                    break;
                default:
                    tx.Adjust(key, number);
                    twin[key] = twin.GetValueOrDefault(key) + number;
                    break;
            }
        }

        // Draws from a small set of keys. Their bytes (0, 1 and 255) are the edge cases for range bounds.
        Bytes Key() => random.GetItems<byte>([0, 1, 255], random.Next(1, 4));

        (KeyRange, KeyValuePair<Bytes, long>[]) Range()
        {
            var keys = new KeyRange(Key(), random.Next(3) == 0 ? Bytes.Empty : Key());
            return (keys, [.. twin.Where(pair => keys.IsOneKey
                ? pair.Key == keys.Key
                : pair.Key >= keys.Key && (keys.End == KeyRange.All.End || pair.Key < keys.End))]);
        }

        static KeyValuePair<Bytes, long> PairOf(KeyValue pair) => new(pair.Key, Counter.Decode(pair));
    }

    [Theory]
    [InlineData("get", "b", "b")]
    [InlineData("get absent", null, "c")]
    [InlineData("at least", "d", "cd")]
    [InlineData("at least nothing", null, "g")]
    [InlineData("at most", "d", "de")]
    [InlineData("below the least", null, "")]
    [InlineData("whole range", "d", "bcde")]
    [InlineData("limited range", "d", "abcd")]
    [InlineData("abandoned range", "b", "ab")]
    [InlineData("weak", "b", "")]
    [InlineData("own write", "own", "")]
    public async Task Only_changes_to_the_read_set_conflict(string read, string? found, string conflicting)
    {
        var lost = "";
        foreach (var key in "a b c d e f g own".Split(' '))
        {
            await InitializeAsync();
            await using var tx = _client.BeginTransaction(Options);
            await tx.OpenAsync();
            tx.Put("own", "1");
            Assert.Equal(found, (await ReadAsync(tx, read))?.Key.ToString());

            await _client.Kv.PutAsync(key, "changed");

            var fault = await Record.ExceptionAsync(() => tx.CommitAsync());
            lost += fault is null ? "" : $"{Assert.IsType<QuorateException>(fault).Conflict!.Key}";
        }

        Assert.Equal(conflicting, lost);
    }

    [Fact]
    public async Task Write_skew_fails_with_a_conflict_error_that_names_the_range_and_the_other_transaction()
    {
        await using var first = _client.BeginTransaction(Options with { Label = "first" });
        await using var second = _client.BeginTransaction(Options with { Label = "second" });
        await first.ScanAsync(KeyRange.Between("a", "e")).ToListAsync();
        await second.ScanAsync(KeyRange.Between("a", "e")).ToListAsync();
        first.Remove("b");
        second.Remove("d");

        var won = await first.CommitAsync();
        var lost = await FailsAsync(QuorateErrorReason.Conflict, () => second.CommitAsync());

        Assert.Equal(
            $"conflict: the range [\"a\", \"e\") was read at revision {won.Revision - 1}, and \"b\" was deleted at "
            + $"revision {won.Revision} by \"first\"; nothing was written",
            lost.Message);
        Assert.Equal((1, TransactionState.Failed), (won.Deleted, second.State));
        Assert.Equal(lost.Conflict, (await _client.Transactions.GetConflictsAsync()).Recent[0]);
        Assert.NotNull((await _client.Kv.GetAsync("d")).First);
    }

    [Theory]
    [InlineData(IsolationLevel.Serializable, Isolation.Linearizable)]
    [InlineData(IsolationLevel.RepeatableRead, Isolation.Eventual)]
    [InlineData(IsolationLevel.ReadCommitted, Isolation.EventualCommitted)]
    [InlineData(IsolationLevel.ReadUncommitted, Isolation.Uncommitted)]
    public async Task Read_only_transaction_is_unaffected_by_later_writes(IsolationLevel asked, Isolation served)
    {
        await using var tx = _client.BeginTransaction(
            TransactionOptions.For(asked) with { TimeLimit = Options.TimeLimit, IsReadOnly = true });
        await tx.GetAsync("b");

        var later = await _client.Kv.DeleteAsync(KeyRange.All);

        Assert.Equal(3, await tx.ScanAsync(KeyRange.All).CountAsync());
        Assert.Throws<QuorateException>(() => tx.Put("b", "2"));
        Assert.Equal((served, later.Header.Revision - 1), (tx.Basis!.Isolation, (await tx.CommitAsync()).Revision));
    }

    [Fact]
    public async Task Transaction_snapshot_keeps_its_data_after_a_rollback_or_a_change_to_an_array_passed_to_Put()
    {
        var (tx, buffer) = (_client.BeginTransaction(Options), "a"u8.ToArray());
        tx.Put(buffer, buffer);
        buffer[0]++;
        var snapshot = await tx.SnapshotAsync();
        tx.Remove(KeyRange.All);

        await tx.DisposeAsync();

        Assert.Equal("a123", string.Concat(await snapshot.ScanAsync(KeyRange.All).Select(p => p.Value).ToListAsync()));
        Assert.Equal(3, (await _client.Kv.GetAsync(KeyRange.All)).Count);
        await Assert.ThrowsAsync<InvalidOperationException>(() => tx.CommitAsync());
    }

    [Fact]
    public async Task Abandoned_transaction_expires_at_its_time_limit()
    {
        await using var tx = _client.BeginTransaction(Options with { TimeLimit = TimeSpan.FromMilliseconds(1) });

        await Eventually.IsCancelledAsync(tx.Lost);

        await FailsAsync(QuorateErrorReason.Expired, () => tx.GetAsync("b"));
        await FailsAsync(QuorateErrorReason.Expired, () => tx.CommitAsync());
    }

    [Fact]
    public async Task Commit_fails_with_Compacted_if_the_revision_that_was_read_is_compacted()
    {
        await using var tx = _client.BeginTransaction(Options);
        tx.Put("c", (await tx.GetAsync("b"))!.Value);

        await _client.Kv.PutAsync("other", "1");
        await _client.Kv.CompactAsync((await _client.Kv.PutAsync("other", "2")).Header.Revision);

        await FailsAsync(QuorateErrorReason.Compacted, () => tx.CommitAsync());
    }

    [Fact]
    public async Task CheckAsync_reports_a_conflict_only_if_a_key_read_by_the_detached_transaction_changed()
    {
        await using (var tx = _client.BeginTransaction(TransactionOptions.Detached))
        {
            await tx.GetAsync("b");
            await _client.Kv.PutAsync("d", "other");
            Assert.Null(await tx.CheckAsync());

            var put = await _client.Kv.PutAsync("b", "other");

            Assert.Equal(put.Header.Revision, (await tx.CheckAsync())?.Revision);
            var pin = Assert.Single((await _client.Transactions.DescribeAsync()).Claims);
            Assert.Equal((tx.Id, tx.Basis!.Revision), (pin.Id, pin.Revision));
        }

        Assert.Empty((await _client.Transactions.DescribeAsync()).Claims);
    }

    [Theory]
    [InlineData(EarlyConflict.Notify, TransactionState.Open)]
    [InlineData(EarlyConflict.Fail, TransactionState.Failed)]
    public async Task Conflict_detected_before_commit_is_counted_once_in_the_conflict_statistics(
        EarlyConflict mode, TransactionState then)
    {
        var before = (await _client.Transactions.GetConflictsAsync()).Conflicts;
        await using var tx = _client.BeginTransaction(Options with { EarlyConflict = mode });
        tx.Put("x", (await tx.GetAtLeastAsync("c"))!.Value);

        await _client.Kv.PutAsync("e", "not read");
        await _client.Kv.PutAsync("c", "phantom");
        await Eventually.IsCancelledAsync(tx.Lost);

        Assert.Equal(("c", then), ($"{tx.Conflict!.Key}", tx.State));
        await FailsAsync(QuorateErrorReason.Conflict, () => tx.CommitAsync());
        Assert.Equal(before + 1, (await _client.Transactions.GetConflictsAsync()).Conflicts);
    }

    [Fact]
    public async Task Priority_transaction_fails_its_next_read_after_a_key_that_it_read_is_deleted()
    {
        var lease = await _client.Lease.GrantAsync(TimeSpan.FromHours(1));
        await _client.Kv.PutAsync("b", "leased", new PutOptions { Lease = lease.Id });
        await using var tx = _client.BeginTransaction(Options with { HasPriority = true });
        await tx.GetAsync("b");
        await _client.Kv.PutAsync("d", "newer");
        Assert.Equal("newer", $"{(await tx.GetAsync("d"))!.Value}");

        await _client.Lease.RevokeAsync(lease.Id);

        await FailsAsync(QuorateErrorReason.Conflict, () => tx.GetAsync("f"));
    }

    [Fact]
    public async Task Adjusting_a_key_fails_at_commit_unless_its_value_is_a_counter()
    {
        await using var tx = _client.BeginTransaction(Options);
        tx.Adjust("b", 1);
        await FailsAsync(QuorateErrorReason.NotCounter, () => tx.CommitAsync());

        tx.Apply(new WriteBatch { Adjusts = [("b", 2)], Puts = [("b", Counter.Encode(40))], Removes = ["b"] });
        await tx.CommitAsync();

        Assert.Equal(42, Counter.Decode((await _client.Kv.GetAsync("b")).First));
    }

    [Fact]
    public async Task WatchKeyAsync_reports_a_write_by_its_own_transaction_and_history_lost_to_compaction()
    {
        await using var old = _client.BeginTransaction(Options);
        await old.OpenAsync();
        await using var tx = _client.BeginTransaction(Options);
        var watch = tx.WatchKeyAsync("b");

        tx.Put("b", "2");
        await tx.CommitAsync();
        Assert.Equal(KeyWatchReason.Changed, await watch.WaitAsync(Wait.Limit));

        await _client.Kv.CompactAsync((await _client.Kv.PutAsync("other", "1")).Header.Revision);
        Assert.Equal(KeyWatchReason.HistoryLost, await old.WatchKeyAsync("d").WaitAsync(Wait.Limit));
    }

    [Theory]
    [InlineData(1, 3_600_000, KeyWatchReason.Evicted)]
    [InlineData(2, 1, KeyWatchReason.Expired)]
    public async Task Key_watch_ends_when_the_watch_count_or_lifetime_limit_is_exceeded(
        int most, int lifetimeMs, KeyWatchReason expected)
    {
        await using var client = new QuorateClient(
            node.Server.CallInvoker,
            Patient.Client with { KeyWatchesMax = most, KeyWatchLifetime = TimeSpan.FromMilliseconds(lifetimeMs) });
        await using var tx = client.BeginTransaction(Options);
        await tx.OpenAsync();

        var (oldest, _) = (tx.WatchKeyAsync("b"), tx.WatchKeyAsync("d"));

        Assert.Equal(expected, await oldest.WaitAsync(Wait.Limit));
    }

    private static async Task<KeyValue?> ReadAsync(ITransaction tx, string read) => read switch
    {
        "get" => await tx.GetAsync("b"),
        "get absent" => await tx.GetAsync("c"),
        "at least" => await tx.GetAtLeastAsync("c"),
        "at least nothing" => await tx.GetAtLeastAsync("g", "h"),
        "at most" => await tx.GetAtMostAsync("f"),
        "below the least" => await tx.GetAtMostAsync("\0"),
        "whole range" => await tx.ScanAsync(KeyRange.Between("b", "f")).LastAsync(),
        "limited range" => await tx.ScanAsync(KeyRange.All, new ScanOptions { Limit = 2 }).LastAsync(),
        "abandoned range" => await tx.ScanAsync(KeyRange.All).FirstAsync(),
        "weak" => await tx.Weak.GetAsync("b"),
        _ => await tx.GetAsync("own"),
    };
}
