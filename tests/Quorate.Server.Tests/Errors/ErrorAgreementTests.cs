using System.Runtime.CompilerServices;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Cli;
using Quorate.Cli.Platform;
using Quorate.Client;
using Shared;

namespace Quorate.Server.Tests.Errors;

/// <summary>Follows each error through gRPC, HTTP, the client and <c>--json</c>.</summary>
[Trait("Tier", "System")]
public sealed class ErrorAgreementTests
{
    private static readonly TimeSpan Hang = TimeSpan.FromMinutes(2);

    private static readonly Lazy<Task<Report[]>> Reports = new(ObserveAllAsync);

    // Programs depend on all of this, so review each line of a diff. "older" is a member without the code trailer.
    [Fact]
    public async Task Errors_keep_their_statuses_codes_and_exit_codes() => GoldenText.Demand(
        GoldenPath(), string.Concat((await Reports.Value).Select(static report => $"{report}\n")));

    [Fact]
    public async Task Every_declared_error_has_the_same_code_outcome_and_retry_rule_everywhere()
    {
        var reports = await Reports.Value;

        Assert.Empty(ErrorTable.Rows.Except(reports.Select(static report => report.Failure.Declared)));
        Assert.All(reports.Where(static report => report.Failure.Declared.Grpc is not null), static report =>
        {
            var (declared, http, (error, isResent, json, _)) = (report.Failure.Declared, report.Http, report.Current);
            var isUnknown = http.Outcome == "unknown";
            Assert.Equal(
                new ErrorTrailer(http.Code, http.Reason, !isUnknown, http.Retryable),
                ErrorTrailer.Parse(report.Grpc.Trailers.GetValue(ErrorTrailer.Name)));

            // The client is more careful about a leadership transfer that timed out, which may still complete.
            isUnknown |= http.Reason == "under_way";
            var mayRetry = http.Retryable && !isUnknown;
            Assert.Equal(new(http.Code, mayRetry, http.Reason), error.ServerError);
            Assert.Equal(isUnknown ? QuorateErrorReason.OutcomeUnknown : declared.Client, error.Reason);

            // These two are repeated with a new write id, or with the current users and roles.
            var isRefreshed = http.Reason is "request_id_forgotten" or "old_auth_revision";
            Assert.Equal(isRefreshed || (mayRetry && declared.Retry == RetryRule.Resend), isResent);

            var code = isUnknown ? "timeout" : declared.CliCode ?? http.Code;
            Assert.Equal(
                (code, http.Reason, isUnknown, mayRetry),
                (json.Code, json.Reason, json.Outcome == "unknown", json.Retryable));
        });
    }

    [Theory]
    [InlineData("ApplyError.NoSpace", "quota_exceeded", QuorateErrorReason.NoSpace, false)]
    [InlineData("RefusalReason.NoSpace", "no_space", QuorateErrorReason.NoSpace, true)]
    [InlineData("damaged value", "unreadable", QuorateErrorReason.Timeout, true)]
    [InlineData("password too long", "invalid_argument", QuorateErrorReason.InvalidArgument, false)]
    public async Task Rejected_write_is_reported_as_not_done(
        string name, string code, QuorateErrorReason reason, bool isRetryable)
    {
        var (error, _, json, _) = (await Reports.Value).Single(report => report.Name == name).Current;

        Assert.Equal((reason, code, "not_done", isRetryable), (error.Reason, json.Code, json.Outcome, json.Retryable));
    }

    [Fact]
    public async Task Write_that_may_have_been_applied_is_never_resent() => Assert.All(
        (await Reports.Value).Where(static report => report.Http.Outcome == "unknown"),
        static report => Assert.Equal(
            (QuorateErrorReason.OutcomeUnknown, false), (report.Current.Error.Reason, report.Current.IsResent)));

    private static async Task<Report[]> ObserveAllAsync()
    {
        await using var node = await FailingNode.StartAsync();
        using var channel = GrpcChannel.ForAddress(node.GrpcUrl);
        using var http = new HttpClient();
        await using var admin = Connect(node.HttpUrl, TimeSpan.Zero);
        List<Report> reports = [];
        foreach (var (name, failure) in ErrorSamples.All)
        {
            var key = node.Fail(failure);
            var grpc = await Assert.ThrowsAsync<RpcException>(() =>
                new Protocol.KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8(key) }).ResponseAsync);
            using var response = await http.DeleteAsync($"{node.HttpUrl}/members/{key}");
            reports.Add(new(
                name, failure, grpc, (int)response.StatusCode,
                Fields.Of(JsonElement.Parse(await response.Content.ReadAsStringAsync())),
                (await Assert.ThrowsAsync<QuorateException>(() => admin.Admin.RemoveMemberAsync(key))).Reason,
                await ObserveAsync(node, failure, isOlder: false), await ObserveAsync(node, failure, isOlder: true)));
        }

        return [.. reports];
    }

    private static async Task<ClientView> ObserveAsync(FailingNode node, Failure failure, bool isOlder)
    {
        await using var hasty = Connect(node.GrpcUrl, TimeSpan.Zero);
        await using var patient = Connect(node.GrpcUrl, Hang);
        var key = node.Fail(failure, isOlder);
        var error = await Assert.ThrowsAsync<QuorateException>(() => hasty.Kv.PutAsync(key, "v"));
        var once = await Record.ExceptionAsync(
            () => patient.Kv.PutAsync(node.Fail(failure, isOlder, isOnce: true), "v"));

        var output = new StringWriter();
        var context = new CliContext
        {
            Out = TextWriter.Null,
            Error = output,
            RawOut = Stream.Null,
            RawIn = Stream.Null,
            OutputIsTerminal = false,
            IsInteractive = false,
            Environment = static _ => null,
        };
        var exitCode = await Task.Run(() => QuorateCommand.Run(
            ["put", key, "v", "--json", "--endpoints", node.GrpcUrl, "--timeout", "2m", "--dial-timeout", "2m"],
            context));
        var json = Fields.Of(JsonElement.Parse($"{output}").GetProperty("error"));
        return new(error, IsResent: once is null, json, exitCode);
    }

    private static QuorateClient Connect(string url, TimeSpan leaderTimeout) => new(new QuorateClientOptions
    {
        Endpoints = [url],
        LeaderTimeout = leaderTimeout,
        CallTimeout = Hang,
        ConnectTimeout = Hang,
        KeepAlivePingDelay = Hang,
    });

    private static string GoldenPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "errors.txt");

    private sealed record Fields(string Code, string? Reason, string? Outcome, bool Retryable)
    {
        public static Fields Of(JsonElement error) => new(
            error.GetProperty("code").GetString()!,
            error.TryGetProperty("refusal", out var reason) ? reason.GetString() : null,
            error.GetProperty("outcome").GetString(), error.GetProperty("retryable").GetBoolean());

        public override string ToString() =>
            $"{Code}{(Reason is null ? "" : $"/{Reason}")} {Outcome ?? "null"}{(Retryable ? " retryable" : "")}";
    }

    private sealed record ClientView(QuorateException Error, bool IsResent, Fields Json, int ExitCode)
    {
        public override string ToString() => $"{Error.Reason}{(IsResent ? " resent" : "")}, {Json}, exit {ExitCode}";
    }

    private sealed record Report(
        string Name, Failure Failure, RpcException Grpc, int Status, Fields Http, QuorateErrorReason Admin,
        ClientView Current, ClientView Older)
    {
        public override string ToString() =>
            $"{Name}\n  grpc: {Grpc.StatusCode} {Grpc.Status.Detail}\n  http: {Status} {Http}, {Admin}\n"
            + $"  client: {Current}\n  older: {Older}";
    }
}
