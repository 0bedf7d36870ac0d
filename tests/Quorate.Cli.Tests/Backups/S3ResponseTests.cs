using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.S3;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Invalid responses, and valid ones in which providers differ.</summary>
public sealed class S3ResponseTests : IAsyncLifetime
{
    private static readonly byte[] Backup = NewBackup(1000, seed: 1), Older = NewBackup(1000, seed: 2);
    private readonly FakeS3 _s3 = new();
    private S3Destination _bucket = null!;

    public async Task InitializeAsync()
    {
        await _s3.StartAsync();
        _bucket = _s3.Open(new RetryClock());
    }

    public async Task DisposeAsync()
    {
        _bucket.Dispose();
        await _s3.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(BadResponses.Kinds), MemberType = typeof(BadResponses))]
    [Trait("Tier", "System")]
    public void Bad_response_to_any_request_is_reported_in_one_line_and_deletes_no_backup(string kind)
    {
        foreach (var step in (string[])["list", "uploads", "abort", "start", "part", "complete", "read", "delete"])
        {
            foreach (var times in (int[])[1, int.MaxValue])
            {
                var (seen, wasStored) = (0, false);
                _s3.Objects.Clear();
                (_s3.Objects["p/old.db"], _s3.Uploads["p/old.db"]) = (Older, []);
                _s3.Intercept = (http, serve) =>
                {
                    wasStored |= _s3.Objects.ContainsKey("p/new.db");
                    return StepOf(http) == step && seen++ < times ? BadResponses.SendAsync(kind, http, serve) : serve();
                };

                var error = Record.Exception(() =>
                {
                    _bucket.List(default);
                    _bucket.DeleteUnfinished(static name => name == "old.db", default);
                    Save(Backup);
                    _bucket.Delete("expired.db", default);
                });

                var context = $"{step}, {times} times: {error}";
                Assert.True(seen > 0 && error is null or IOException, context);
                Assert.DoesNotMatch(@"\p{Cc}|Exception|Object reference", error?.Message ?? "");
                Assert.True(error is null || times > 1 || kind == "not found" || step == "read", context);
                Assert.Equal(Older, _s3.Objects["p/old.db"]);
                Assert.Equal(wasStored || error is null ? Backup : null, _s3.Objects.GetValueOrDefault("p/new.db"));
            }
        }
    }

    [Theory]
    [InlineData(403, "<Error><Code>AccessDenied</Code><Message>no kms:Decrypt</Message></Error>", "no kms:Decrypt")]
    [InlineData(403, "<Error><Message>No.</Message><Details>needs objects.list</Details></Error>", "objects.list")]
    [InlineData(404, "<Error><Code>NoSuchBucket</Code><Message>in this zone</Message></Error>", "in this zone")]
    [InlineData(301, "<Error><Code>PermanentRedirect</Code><Message>Moved</Message></Error>", "Moved; check AWS_REG")]
    [InlineData(200, " <Error><Code>Quota</Code><Message>cap exceeded</Message></Error>", "Quota: cap exceeded")]
    [InlineData(502, "no healthy upstream", "HTTP 502: no healthy upstream")]
    [InlineData(200, "<html></html>", "check the endpoint")]
    [InlineData(200, "<Result><IsTruncated>true</IsTruncated></Result>", "does not name a new page")]
    [InlineData(200, "<Result><NextContinuationToken>a</NextContinuationToken></Result>", "does not name a new page")]
    public void Error_names_its_cause(int status, string body, string expected)
    {
        _s3.Intercept = (http, _) =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync(body);
        };

        Assert.Contains(expected, Assert.ThrowsAny<IOException>(() => _bucket.List(default)).Message);
    }

    [Theory]
    [InlineData("list", 200)]
    [InlineData("list", 503)]
    [InlineData("uploads", 200)]
    [InlineData("abort", 200)]
    [InlineData("start", 200)]
    [InlineData("part", 403)]
    [InlineData("complete", 200)]
    [InlineData("read", 200)]
    [InlineData("delete", 500)]
    public async Task Stalled_response_can_be_cancelled(string step, int status)
    {
        using var stop = new CancellationTokenSource();
        _s3.Uploads["p/old.db"] = [];
        _s3.Intercept = (http, serve) => StepOf(http) == step ? StallAsync(http) : serve();

        var run = Task.Run(() =>
        {
            _bucket.List(stop.Token);
            _bucket.DeleteUnfinished(static _ => true, stop.Token);
            _bucket.Save("new.db", static target => target.Write(Backup), static () => 0, stop.Token);
            _bucket.Delete("expired.db", stop.Token);
        });

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal(step is "read" or "delete", _s3.Objects.ContainsKey("p/new.db"));

        async Task StallAsync(HttpContext http)
        {
            http.Response.StatusCode = status;
            await http.Response.WriteAsync("<Result>");
            stop.CancelAfter(50);
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        }
    }

    [Theory]
    [InlineData(200, "<Result/>", "holds a different backup")]
    [InlineData(404, "<Error><Code>NoSuchUpload</Code></Error>", "NoSuchUpload")]
    public void Older_object_is_not_mistaken_for_an_upload_that_did_not_complete(int status, string body, string error)
    {
        _s3.Objects["p/new.db"] = Older;
        _s3.Intercept = (http, serve) =>
        {
            http.Response.StatusCode = StepOf(http) == "complete" ? status : 200;
            return StepOf(http) == "complete" ? http.Response.WriteAsync(body) : serve();
        };

        Assert.Contains(error, Assert.ThrowsAny<IOException>(() => Save(Backup)).Message);
        Assert.Equal(Older, _s3.Objects["p/new.db"]);
    }

    [Fact]
    public void Truncated_object_is_deleted_if_the_listing_confirms_its_size()
    {
        _s3.Intercept = (http, serve) =>
        {
            if (StepOf(http) == "read")
            {
                _s3.Objects["p/new.db"] = Backup[..500];
            }

            return serve();
        };

        Assert.Throws<InvalidDataException>(() => Save(Backup));
        Assert.Empty(_s3.Objects);
    }

    [Fact]
    public void Backup_survives_one_corrupt_download()
    {
        var reads = 0;
        _s3.Intercept = (http, serve) =>
            StepOf(http) == "read" && reads++ == 0 ? http.Response.WriteAsync(new('x', Backup.Length)) : serve();

        Save(Backup);

        Assert.Equal(Backup, _s3.Objects["p/new.db"]);
    }

    [Theory]
    [InlineData("\"opaque\"", true)]
    [InlineData("\"replaced\"", false)]
    public void Download_resumes_only_the_same_version_if_the_server_ignores_the_range(string etag, bool resumes)
    {
        (_s3.Objects["p/a.db"], _s3.ResponseBytesMax, _s3.ETag) = (Backup, 300, "\"opaque\"");
        using var download = _bucket.Open("a.db", default);
        var copy = new byte[Backup.Length];
        download.ReadExactly(copy, 0, 1);
        (_s3.ResponseBytesMax, _s3.ETag) = (int.MaxValue, etag);
        _s3.Intercept = static (http, serve) =>
        {
            http.Request.Headers.Remove("Range");
            return serve();
        };

        var error = Record.Exception(() => download.ReadExactly(copy.AsSpan(1)));

        Assert.Equal((resumes, resumes), (error is null, copy.SequenceEqual(Backup)));
    }

    [Fact]
    [Trait("Tier", "System")]
    public void Parts_of_a_large_backup_have_equal_sizes_and_any_etag()
    {
        const long expectedBytes = 80L << 30;
        var (sizes, backup) = (new List<long>(), NewBackup(19 << 20, seed: 3));
        _s3.Intercept = async (http, serve) =>
        {
            // Google Cloud Storage requires a length even for an empty POST, and R2 rejects chunked signatures.
            Assert.True(http.Request.Method == "GET" || http.Request.ContentLength is not null);
            Assert.DoesNotContain("STREAMING", $"{http.Request.Headers["x-amz-content-sha256"]}");
            await serve();
            if (StepOf(http) == "part")
            {
                sizes.Add(http.Request.ContentLength!.Value);
                http.Response.Headers.ETag = "\"opaque\"";
            }
        };

        _bucket.Save("new.db", target => target.Write(backup), static () => expectedBytes, default);

        Assert.Equal([sizes[0], sizes[0], backup.Length - (2 * sizes[0])], sizes);
        Assert.True(sizes[0] * 10_000 > expectedBytes);
    }

    [Fact]
    public void Deleting_a_missing_object_succeeds()
    {
        _s3.Intercept = static (http, _) => FakeS3.FailAsync(http.Response, 404, "NoSuchKey");

        Assert.Null(Record.Exception(() => _bucket.Delete("gone.db", default)));
    }

    private static byte[] NewBackup(int bytes, int seed)
    {
        var content = new byte[bytes];
        new Random(seed).NextBytes(content);
        return [.. content, .. SHA256.HashData(content)];
    }

    private static string StepOf(HttpContext http) => (http.Request.Method, http.Request.Query) switch
    {
        (var method, var query) when query.ContainsKey("uploads") => method == "GET" ? "uploads" : "start",
        ("GET", var query) => query.ContainsKey("list-type") ? "list" : "read",
        ("DELETE", var query) => query.ContainsKey("uploadId") ? "abort" : "delete",
        (var method, _) => method == "PUT" ? "part" : "complete",
    };

    private void Save(byte[] backup) =>
        _bucket.Save("new.db", target => target.Write(backup), () => backup.Length, default);
}
