using System.Net;
using System.Text;
using Quorate.Server.Tests.Http;
using Quorate.Storage;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>
/// Tests reads of stored values that are only temporarily unreadable, or that are damaged but already overwritten. Each
/// test has its own node, because repairing a value replaces files.
/// </summary>
public sealed class PassingDamageTests : IAsyncLifetime
{
    private readonly ColdCluster.OfOne _cluster = new();

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Read_that_hits_a_disk_error_returns_the_value_after_the_background_repair()
    {
        // Disk reads for clients fail, but the background read that repairs the value succeeds.
        _cluster.Disk.Fails = true;

        Assert.Equal(ValueReaders.ValueOf("get"), await ValueReaders.ReadAsync(_cluster, "get"));
    }

    [Fact]
    public async Task Backup_omits_history_up_to_a_damaged_value_that_was_later_overwritten()
    {
        var overwritten = (await _cluster.Kv.PutAsync(new() { Key = Bytes("page/07") })).Header.Revision;
        await _cluster.Kv.PutAsync(new() { Key = Bytes("page/08") });
        _cluster.Flip("page-7.");

        var saved = await ValueReaders.ReadAsync(_cluster, "snapshot");

        Assert.Contains("page-8.", saved);
        var files = new MemoryFileSystem();
        files.CreateDirectory("saved");
        using var file = files.Create(Path.Join("saved", "backup.db"));
        file.Write(0, Encoding.Latin1.GetBytes(saved));
        var backup = new BackupFile(file);
        backup.VerifyDigest();
        using var view = _cluster.Node.Server.Member.OpenView();
        Assert.Equal((overwritten, view.Stats.Keys), (backup.CompactRevision.Value, backup.CountKeys()));
    }

    [Fact]
    public async Task Disk_error_is_logged_and_a_retry_succeeds()
    {
        _cluster.Disk.Fails = _cluster.Disk.FailsInBackground = true;
        var failed = await _cluster.Node.GetAsync("/key/cold");
        _cluster.Disk.Fails = _cluster.Disk.FailsInBackground = false;

        Assert.Equal(HttpStatusCode.ServiceUnavailable, failed.Status);
        Assert.DoesNotContain(".seg", failed.Text);
        Assert.Contains(
            _cluster.Log.Lines, static line => line.Contains("could not be read") && line.Contains(".seg"));
        Assert.Equal("""{"cold":"on disk"}""", (await _cluster.Node.GetAsync("/key/cold")).Text.Trim());
    }

    [Fact]
    public async Task Range_that_stops_at_a_damaged_value_returns_a_cursor_that_resumes_at_that_key()
    {
        // Damage a value in the middle of the response's second chunk; the second Flip call undoes the damage. Flip
        // finds the value by searching for "page-20.", so skip ahead into the padding to keep that text intact.
        _cluster.Flip("page-20.", skip: 100);
        var first = await _cluster.Node.GetAsync("/range?prefix=page/");
        _cluster.Flip("page-20.", skip: 100);

        var rest = await _cluster.Node.GetAsync($"/range?prefix=page/&cursor={first.Json.GetProperty("cursor")}");

        Assert.Equal("unreadable", first.Json.GetProperty("error").GetProperty("code").GetString());
        Assert.Equal(
            Enumerable.Range(0, ColdCluster.PageKeys).Select(static at => $"page/{at:D2}"),
            KeysOf(first).Concat(KeysOf(rest)));

        static IEnumerable<string> KeysOf(Answer page) =>
            page.Json.GetProperty("kvs").EnumerateArray().Select(static kv => $"{kv.GetProperty("key")}");
    }
}
