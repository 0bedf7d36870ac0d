using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Permissions;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

public sealed class HistoryServiceTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private readonly History.HistoryClient _history = new(node.Channel);

    [Fact]
    public async Task Administrator_finds_and_undoes_a_delete_after_a_compaction()
    {
        var (alice, key, end) = (await node.AddUserAsync("alice"), Bytes("alice/"), Bytes("alice0"));
        await KeepAsync("alice/");
        var written = await WriteAsync([.. Enumerable.Range(0, 1000).Select(static i => $"alice/{i}")]);
        await node.Kv.DeleteRangeAsync(new() { Key = key, RangeEnd = end }, alice);
        await node.Kv.CompactAsync(new() { Revision = await WriteAsync("other"), Physical = true }, node.Root);

        var change = Assert.Single((await _history.ChangesAsync(
            new() { Key = key, RangeEnd = end, Author = "alice", LimitPerRevision = 1 }, node.Root)).Changes);
        var undo = new RevertRequest { Revision = change.Event.Kv.ModRevision, Options = new() { DryRun = true } };
        var preview = await _history.RevertAsync(undo, node.Root);
        undo.Options = new() { Preview = preview.Preview, RequestId = Bytes("undo") };
        var done = await _history.RevertAsync(undo, node.Root);

        Assert.Equal((Stamp.Types.Kind.User, 999), (change.Stamp.Kind, change.Omitted));
        Assert.Equal((0, 1000, written + 3), (preview.Revision, done.Diffs.Count, done.Revision));
        Assert.Equal(done.Revision, (await _history.RevertAsync(undo, node.Root)).Revision);
        Assert.Empty((await _history.DiffAsync(
            new() { Key = key, RangeEnd = end, From = new() { Revision = written } }, alice)).Diffs);
        var old = await SendAsync("GET", $"/range?prefix=alice/&at={written}&count", alice);
        Assert.Equal(1000, old.Json.GetProperty("kvs").GetArrayLength());
        Assert.Equal("precondition_failed", (await SendAsync("GET", $"/range?prefix=alice/&revision={written}")).Code);
        await AssertAuditedAsync($"revision {undo.Revision}", times: 2);
    }

    [Fact]
    public async Task Reverting_a_whole_revision_fails_if_some_of_its_keys_are_forbidden_or_compacted()
    {
        var bob = await node.AddUserAsync("bob");
        await KeepAsync("bob/");
        var revision = await WriteAsync("bob/1", "bob/2", "zebra");

        var hidden = await SendAsync("POST", $"/revert?revision={revision}", bob);
        await node.Kv.CompactAsync(new() { Revision = await WriteAsync("zebra"), Physical = true }, node.Root);
        var compacted = await SendAsync("POST", $"/revert?revision={revision}");
        var part = await SendAsync("POST", $"/revert?revision={revision}&prefix=bob/", bob);

        Assert.Equal(HttpStatusCode.Forbidden, hidden.Status);
        Assert.DoesNotContain("zebra", hidden.Text);
        Assert.Matches($"`quorate revert bob/ --revision {revision} --cluster-id [0-9a-f]{{32}}`", compacted.Message);
        Assert.Equal(2, part.Json.GetProperty("diffs").GetArrayLength());
        await AssertAuditedAsync($"revision {revision}, keys [bob/, bob0)", times: 1);
    }

    [Fact]
    public async Task User_with_read_permission_sees_history_until_an_administrator_purges_it()
    {
        var carol = await node.AddUserAsync("carol", Permission.Types.Type.Read);
        var (first, second) = (await WriteAsync("carol/k"), await WriteAsync("carol/k"));
        var read = new RangeAtRequest { Key = Bytes("carol/k"), At = new() { Revision = first } };

        Assert.Equal(first, Assert.Single((await _history.RangeAtAsync(read, carol)).Kvs).ModRevision);
        Assert.Equal("forbidden", (await SendAsync("POST", $"/revert?revision={first}&dry_run", carol)).Code);
        var purged = await SendAsync("DELETE", "/history/carol/k");

        Assert.Equal(second, purged.Json.GetProperty("compactRevision").GetInt64());
        Assert.Equal(StatusCode.OutOfRange, (await RefusalOfAsync(_history.RangeAtAsync(read, carol))).Code);
        Assert.Null(Assert.Single((await _history.ChangesAsync(new() { Key = read.Key }, carol)).Changes).Event.PrevKv);
    }

    [Fact]
    public async Task Purge_counts_the_keys_that_it_matches_including_deleted_ones()
    {
        await WriteAsync("leak/1", "leak/2");
        await node.Kv.DeleteRangeAsync(new() { Key = Bytes("leak/1") }, node.Root);

        Assert.Equal(2, (await SendAsync("DELETE", "/history?prefix=leak/")).Json.GetProperty("matched").GetInt64());
        Assert.Equal(1, (await _history.PurgeAsync(new() { Key = Bytes("leak/2") }, node.Root)).Matched);
        Assert.Equal(0, (await _history.PurgeAsync(new() { Key = Bytes("laek/2") }, node.Root)).Matched);
    }

    [Fact]
    public async Task Prefix_move_accepts_up_to_ten_thousand_keys_even_if_they_exceed_the_request_size_limit()
    {
        var embedded = new History.HistoryClient(node.Node.Server.CallInvoker);
        foreach (var keys in Enumerable.Range(0, 10_000).Select(static i => $"from/{i}").Chunk(5000))
        {
            await WriteAsync(keys);
        }

        var move = new CopyRequest { Source = Bytes("from/"), Destination = Bytes("to/"), Prefix = true, Move = true };
        var moved = await embedded.CopyAsync(move, node.Root);
        await WriteAsync("to/one more");
        var back = await SendAsync("POST", "/move?source=to/&destination=from/&prefix");

        Assert.Equal((20_000, true), (moved.Diffs.Count, moved.Diffs[^1].ValuesOmitted));
        Assert.Equal(200, (await node.Kv.RangeAsync(new() { Key = Bytes("to/9999") }, node.Root)).Kvs[0].Value.Length);
        Assert.Equal("too_large", back.Code);
        Assert.Equal(StatusCode.NotFound, (await RefusalOfAsync(_history.CopyAsync(move, node.Root))).Code);
        Assert.Equal(moved.Revision + 2, await WriteAsync("other"));
    }

    [Fact]
    public async Task Owner_can_still_use_its_lease_after_an_administrator_copies_its_prefix()
    {
        var shop = await node.AddUserAsync("shop");
        var lease = await new Lease.LeaseClient(node.Channel).LeaseGrantAsync(new() { TTL = 600 }, shop);
        await node.Kv.PutAsync(new() { Key = Bytes("shop/web"), Lease = lease.ID }, shop);
        await WriteAsync("shop/color");

        var copied = await _history.CopyAsync(
            new() { Source = Bytes("shop/"), Destination = Bytes("backup/"), Prefix = true }, node.Root);

        await node.Kv.PutAsync(new() { Key = Bytes("shop/web"), Lease = lease.ID }, shop);
        Assert.Equal((1, "leased"), (copied.Diffs.Count, Assert.Single(copied.Summary.SkipReasons).Code));
    }

    private async Task KeepAsync(string prefix) => Assert.Null((await node.Node.Server.Services.Kv.WriteAsync(
        Mvcc.PolicyCommand.ForPrefix(Bytes(prefix).Memory, keepHistorySeconds: 86_400),
        new(Deadline.After(TimeProvider.System, TimeSpan.FromMinutes(1)), Caller.Node))).Rejected);

    private async Task<long> WriteAsync(params string[] keys)
    {
        var puts = keys.Select(key => new Write { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[200]) });
        var transactions = new Transactions.TransactionsClient(node.Channel);
        return (await transactions.CommitAsync(new() { Puts = { puts } }, node.Root)).Revision;
    }

    private async Task<Answer> SendAsync(string verb, string target, Metadata? user = null)
    {
        using var response = await node.SendAsync(verb, target, user ?? node.Root);
        return await Answer.ReadAsync(response);
    }

    private Task AssertAuditedAsync(string target, int times) => Wait.UntilAsync(async () =>
    {
        using var log = new StreamReader(
            node.Node.AuditLogFile!, new FileStreamOptions { Share = FileShare.ReadWrite });
        return times == (await log.ReadToEndAsync()).Split('\n')[..^1]
            .Count(line => JsonElement.Parse(line).TryGetProperty("target", out var text) && text.ValueEquals(target));
    });
}
