using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Users;

namespace Quorate.Server.Tests.Permissions;

public sealed class AuditLogTests : IDisposable
{
    private static readonly AuditEvent Denial = new(new(Address: null), User: null, "denial", IsDenied: true);
    private readonly TempFolder _directory = new();

    private string LogFile => Path.Combine(_directory.Path, "audit.log");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Admin_call_is_logged_even_while_the_logging_of_denied_requests_is_rate_limited()
    {
        await using (var log = new AuditLog(LogFile, new FakeTimeProvider(), NullLogger.Instance))
        {
            Enumerable.Repeat(Denial, AuditLog.DenialsPerSecond + 50).ToList().ForEach(log.Record);

            // The audit log truncates long targets. The leading "a" makes the cut fall inside a surrogate pair.
            var target = $"a{string.Concat(Enumerable.Repeat("\U0001F600", 600))}";
            log.Record(Denial with { Action = "admin", IsDenied = false, Target = target });
        }

        var lines = (await File.ReadAllLinesAsync(LogFile)).Select(static line => JsonElement.Parse(line)).ToList();
        Assert.Equal(AuditLog.DenialsPerSecond + 1, lines.Count);
        Assert.Equal("admin 50", $"{lines[^1].GetProperty("action")} {lines[^1].GetProperty("dropped")}");
    }

    [FactNeeding(Needs.Unix)]
    public async Task File_that_starts_to_hang_or_fail_is_reported_until_it_works_again()
    {
        var (time, folder) = (new FakeTimeProvider(), Directory.CreateDirectory(Path.Join(_directory.Path, "share")));
        var path = Path.Join(folder.FullName, "audit.log");
        await using var log = new AuditLog(path, time, NullLogger.Instance);

        // Opening a named pipe blocks until it has a reader.
        File.Delete(path);
        await Checkout.RunAsync("mkfifo", path);
        log.Record(Denial);
        await UntilAsync(() => log.Error?.EndsWith("does not respond", StringComparison.Ordinal) == true);
        await using (File.OpenRead(path))
        {
            folder.Delete(recursive: true);
        }

        log.Record(Denial);
        await UntilAsync(() => log.Error?.Contains("Could not find", StringComparison.Ordinal) == true);
        folder.Create();
        await UntilAsync(() => log.Error is null);

        Task UntilAsync(Func<bool> holds) => Wait.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return holds();
        });
    }

    [Fact]
    public void Error_names_the_audit_log_flag_if_the_file_cannot_be_opened()
    {
        var error = Assert.Throws<IOException>(
            () => new AuditLog(_directory.Path, TimeProvider.System, NullLogger.Instance));

        Assert.Contains("--audit-log", error.Message);
    }
}
