namespace Quorate.Client.Tests;

public sealed class KvOverSocketTests(OneNode node) : KvTests(node.Client), IClassFixture<OneNode>;

public sealed class KvInProcessTests(OneNode node) : KvTests(node.InProcess), IClassFixture<OneNode>;

/// <summary>The client's key/value API.</summary>
public abstract class KvTests(QuorateClient client)
{
    private readonly IKvClient _kv = client.Kv;

    [Fact]
    public async Task Get_returns_the_current_and_earlier_versions_of_a_key()
    {
        var first = await _kv.PutAsync("greeting", "hello");
        var second = await _kv.PutAsync("greeting", "grüß dich", new PutOptions { ReturnPrevious = true });

        var found = await _kv.GetAsync("greeting");
        var past = await _kv.GetAsync("greeting", new GetOptions { Revision = first.Header.Revision });

        Assert.Equal("hello", second.Previous!.Value.ToString());
        Assert.Null(first.Previous);
        var now = found.First!;
        Assert.Equal(("grüß dich", 2), (now.Value.ToString(), now.Version));
        Assert.Equal((first.Header.Revision, second.Header.Revision), (now.CreateRevision, now.ModRevision));
        Assert.Equal("hello", past.First!.Value.ToString());
    }

    [Fact]
    public async Task Every_response_identifies_its_member()
    {
        var header = (await _kv.PutAsync("who", "")).Header;

        Assert.Equal(client.Endpoints[0], header.Endpoint);
        Assert.NotEqual(0UL, header.ClusterId);
        Assert.NotEqual(0UL, header.MemberId);
        Assert.True(header is { Revision: > 1, Term: > 0 });
    }

    [Fact]
    public async Task Ranges_are_limited_sorted_counted_and_filtered()
    {
        foreach (var name in (string[])["b", "c", "a", "d"])
        {
            await _kv.PutAsync($"sorted/{name}", name);
        }

        var all = KeyRange.Prefix("sorted/");
        var page = await _kv.GetAsync(all, new GetOptions
        {
            Limit = 2,
            Order = SortOrder.Descending,
            SortBy = SortBy.CreateRevision,
        });
        var keys = await _kv.GetAsync(all, new GetOptions { KeysOnly = true });
        var count = await _kv.GetAsync(all, new GetOptions { CountOnly = true });
        var late = await _kv.GetAsync(all, new GetOptions { MinModRevision = page.KeyValues[1].ModRevision });
        var between = await _kv.GetAsync(KeyRange.Between("sorted/b", "sorted/d"));

        Assert.Equal(["d", "a"], Values(page));
        Assert.True(page is { More: true, Count: 4 });
        Assert.All(keys.KeyValues, static kv => Assert.True(kv.Value.IsEmpty));
        Assert.True(count is { Count: 4, KeyValues.Count: 0 });
        Assert.Equal(["a", "d"], Values(late));
        Assert.Equal(["b", "c"], Values(between));
    }

    [Fact]
    public async Task Deletes_return_previous_values()
    {
        await _kv.PutAsync("gone/1", "x");
        await _kv.PutAsync("gone/2", "y");

        var deleted = await _kv.DeleteAsync(KeyRange.Prefix("gone/"), new DeleteOptions { ReturnPrevious = true });
        var again = await _kv.DeleteAsync(KeyRange.Prefix("gone/"));

        Assert.Equal(2, deleted.Deleted);
        Assert.Equal(["x", "y"], deleted.Previous.Select(static kv => kv.Value.ToString()));
        Assert.Equal(0, again.Deleted);
    }

    [Fact]
    public async Task Transactions_nest_and_return_a_response_per_operation()
    {
        var seat = new Txn
        {
            If = [Compare.Missing("seat")],
            Then = [new Op.Put("seat", "ada"), new Op.Get("seat")],
            Else =
            [
                new Op.Nested(new Txn
                {
                    If = [new Compare.Value("seat", CompareResult.Equal, "ada")],
                    Then = [new Op.Delete("seat", new DeleteOptions { ReturnPrevious = true })],
                }),
            ],
        };

        var taken = await _kv.TxnAsync(seat);
        var left = await _kv.TxnAsync(seat);

        Assert.True(taken.Succeeded);
        Assert.IsType<PutAnswer>(taken.Answers[0]);
        Assert.Equal("ada", Assert.IsType<GetAnswer>(taken.Answers[1]).First!.Value.ToString());
        Assert.False(left.Succeeded);
        var inner = Assert.IsType<TxnAnswer>(Assert.Single(left.Answers));
        Assert.True(inner.Succeeded);
        Assert.Equal("ada", Assert.IsType<DeleteAnswer>(inner.Answers[0]).Previous[0].Value.ToString());
        Assert.Null((await _kv.GetAsync("seat")).First);
    }

    [Fact]
    public async Task Every_kind_of_compare_reaches_the_store()
    {
        var lease = await client.Lease.GrantAsync(TimeSpan.FromMinutes(10));
        var put = await _kv.PutAsync("cmp", "5", new PutOptions { Lease = lease.Id });
        var revision = put.Header.Revision;
        Compare[] hold =
        [
            new Compare.Version("cmp", CompareResult.Equal, 1),
            new Compare.CreateRevision("cmp", CompareResult.Less, revision + 1),
            new Compare.ModRevision("cmp", CompareResult.Greater, revision - 1),
            new Compare.Value("cmp", CompareResult.NotEqual, "6"),
            new Compare.Lease("cmp", CompareResult.Equal, lease.Id),
            Compare.Exists("cmp"),
            Compare.Unchanged((await _kv.GetAsync("cmp")).First!),
            new Compare.Version(KeyRange.Prefix("cmp"), CompareResult.Greater, 0),
        ];

        Assert.True((await _kv.TxnAsync(new Txn { If = hold })).Succeeded);
        Assert.False((await _kv.TxnAsync(new Txn { If = [new Compare.Lease("cmp", CompareResult.Less, lease.Id)] }))
            .Succeeded);
        Assert.False((await _kv.TxnAsync(new Txn { If = [.. hold, Compare.Missing("cmp")] })).Succeeded);
    }

    [Fact]
    public async Task Put_can_keep_value_or_lease()
    {
        var lease = await client.Lease.GrantAsync(TimeSpan.FromMinutes(10));
        await _kv.PutAsync("kept", "v", new PutOptions { Lease = lease.Id });

        await _kv.PutAsync("kept", "w", new PutOptions { IgnoreLease = true });
        Assert.Equal(lease.Id, (await _kv.GetAsync("kept")).First!.Lease);
        await _kv.PutAsync("kept", Bytes.Empty, new PutOptions { IgnoreValue = true });
        var kept = (await _kv.GetAsync("kept")).First!;
        var refused = await Assert.ThrowsAsync<QuorateException>(
            () => _kv.PutAsync("never", Bytes.Empty, new PutOptions { IgnoreValue = true }));

        Assert.Equal(("w", LeaseId.None), (kept.Value.ToString(), kept.Lease));
        Assert.Equal(QuorateErrorReason.KeyNotFound, refused.Reason);
    }

    [Fact]
    public async Task Scan_reads_a_range_at_one_revision_and_stops_at_its_limit()
    {
        for (var i = 0; i < 5; i++)
        {
            await _kv.PutAsync($"scan/{i}", new byte[700_000]);
        }

        var keys = new List<string>();
        await foreach (var kv in _kv.ScanAsync(KeyRange.Prefix("scan/")))
        {
            // The scan must not see keys that are written while it runs.
            await _kv.PutAsync($"scan/{9 - keys.Count}", "new");
            Assert.Equal(700_000, kv.Value.Length);
            keys.Add(kv.Key.ToString());
        }

        var few = await CountAsync(_kv.ScanAsync(KeyRange.Prefix("scan/"), new GetOptions { Limit = 3 }));
        var one = await CountAsync(_kv.ScanAsync("scan/1"));

        Assert.Equal(["scan/0", "scan/1", "scan/2", "scan/3", "scan/4"], keys);
        Assert.Equal((3, 1), (few, one));
    }

    [Fact]
    public async Task Reading_compacted_history_is_an_error()
    {
        var first = await _kv.PutAsync("old", "1");
        var second = await _kv.PutAsync("old", "2");

        await _kv.CompactAsync(second.Header.Revision, waitForSpace: true);
        var past = await Assert.ThrowsAsync<QuorateException>(
            () => _kv.GetAsync("old", new GetOptions { Revision = first.Header.Revision }));
        var future = await Assert.ThrowsAsync<QuorateException>(
            () => _kv.GetAsync("old", new GetOptions { Revision = 1_000_000_000 }));

        Assert.Equal(QuorateErrorReason.Compacted, past.Reason);
        Assert.Equal("etcdserver: mvcc: required revision has been compacted", past.ServerMessage);
        Assert.Contains($"revision {first.Header.Revision} has been compacted", past.Message, StringComparison.Ordinal);
        Assert.Equal(client.Endpoints[0], past.Endpoint);
        Assert.Equal(QuorateErrorReason.FutureRevision, future.Reason);
    }

    [Fact]
    public async Task Invalid_requests_are_rejected_with_a_reason()
    {
        var noKey = await Assert.ThrowsAsync<QuorateException>(() => _kv.PutAsync(Bytes.Empty, "x"));
        var noLease = await Assert.ThrowsAsync<QuorateException>(
            () => _kv.PutAsync("k", "v", new PutOptions { Lease = new LeaseId(12345) }));
        var tooLarge = await Assert.ThrowsAsync<QuorateException>(() => _kv.PutAsync("k", new byte[1_700_000]));

        Assert.Equal(
            (QuorateErrorReason.InvalidArgument, "etcdserver: key is not provided"), (noKey.Reason, noKey.Message));
        Assert.Equal(QuorateErrorReason.LeaseNotFound, noLease.Reason);
        Assert.Equal(QuorateErrorReason.TooLarge, tooLarge.Reason);
    }

    [Fact]
    public async Task Cancelled_call_ends_at_once()
    {
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _kv.GetAsync("k", cancellationToken: cancelled.Token));
    }

    private static IEnumerable<string> Values(GetAnswer answer) =>
        answer.KeyValues.Select(static kv => kv.Value.ToString());

    private static async Task<int> CountAsync(IAsyncEnumerable<KeyValue> all)
    {
        var count = 0;
        await foreach (var _ in all)
        {
            count++;
        }

        return count;
    }
}
