using System.Text.Json;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

/// <summary>With <c>--json</c> an error is one object on standard error, in the form of the HTTP API.</summary>
public sealed class ErrorJsonTests
{
    private const string Url = "http://127.0.0.1:32380";

    // A valid command line for every command that accepts --json.
    public static TheoryData<string[]> Commands =>
    [
        ["put", "a", "1"],
        ["get", "a"],
        ["del", "a"],
        ["watch", "a"],
        ["lease", "grant", "60"],
        ["lock", "a"],
        ["elect", "a", "b"],
        ["compact"],
        ["status"],
        ["member", "list"],
        ["member", "add", "n3", "--peer-urls", Url],
        ["member", "remove", "n3"],
        ["member", "update", "n3", "--peer-urls", Url],
        ["member", "promote", "n3"],
        ["member", "replace", "n3", "--peer-urls", Url],
        ["leader"],
        ["leader", "transfer", "n3"],
        ["leader", "step-down"],
        ["move-leader", "n3"],
        ["raft-add", "n3", "127.0.0.1"],
        ["raft-remove", "n3"],
        ["raft-step-down"],
        ["raft-start-election"],
        ["raft-status"],
    ];

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Unreachable_node_is_a_json_error(string[] words)
    {
        var nobody = Ports.TakeAddress();

        var plain = await TestRun.OfAsync([.. words, "--endpoints", nobody]);
        var run = await TestRun.OfAsync([.. words, "--endpoints", nobody, "--json"]);

        var error = ErrorOf(run);
        Assert.Equal(plain.ExitCode, run.ExitCode);
        Assert.Equal("unreachable", Text(error, "code"));
        Assert.Contains($"cannot reach {nobody}", Text(error, "message"));
        Assert.Equal("not_done", Text(error, "outcome"));
        Assert.True(error.GetProperty("retryable").GetBoolean());
        Assert.Equal(JsonValueKind.Null, error.GetProperty("leader").ValueKind);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public async Task Usage_error_is_a_json_error(string[] words)
    {
        var plain = await TestRun.OfAsync([.. words, "--frobnicate"]);
        var run = await TestRun.OfAsync([.. words, "--frobnicate", "--json"]);

        var error = ErrorOf(run);
        Assert.Equal((2, 2), (plain.ExitCode, run.ExitCode));
        Assert.Equal("invalid_argument", Text(error, "code"));
        Assert.Contains("unknown option '--frobnicate'", Text(error, "message"));
    }

    [Theory]
    [InlineData(1, "dev", "--frobnicate")]
    [InlineData(1, "serve", "--frobnicate")]
    [InlineData(2, "frobnicate")]
    [InlineData(2, "recover", "--data-dir", "d")]
    [InlineData(2, "reset")]
    public async Task Usage_error_is_json_even_for_a_command_without_json_output(int exitCode, params string[] words)
    {
        var run = await TestRun.OfAsync([.. words, "--json"]);

        Assert.Equal((exitCode, "invalid_argument"), (run.ExitCode, Text(ErrorOf(run), "code")));
    }

    [Theory]
    [InlineData("recover")]
    [InlineData("reset")]
    public async Task Missing_data_directory_is_a_json_error(string command)
    {
        var path = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString("N"));

        var run = await TestRun.OfAsync([command, "--data-dir", path, "--yes", "--json"]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains(path, Text(ErrorOf(run), "message"));
    }

    [Fact]
    public async Task Json_error_keeps_the_fields_of_the_server_error()
    {
        const string body =
            """
            {"code":"conflict","message":"because","leader":{"id":"n1","address":"127.0.0.1:2380","url":"http://n1"},
             "retryable":true,"outcome":"not_done","refusal":"not_caught_up"}
            """;
        await using var node = await FakeCluster.StartAsync(("POST /members/n3/promote", 409, body));

        var run = await TestRun.OfAsync(["member", "promote", "n3", "--json", "--endpoints", node.Endpoint]);

        Assert.Equal(
            $$"""
            {"error":{"code":"conflict",
            "message":"{{node.Endpoint}}: because; run `quorate member list` to see its progress",
            "leader":{"id":"n1","address":"127.0.0.1:2380","url":"http://n1"},
            "retryable":true,"outcome":"not_done","refusal":"not_caught_up"} }
            """.Replace("\n", "", StringComparison.Ordinal).Replace("} }", "}}\n", StringComparison.Ordinal),
            run.Error);
    }

    [Fact]
    public async Task Unknown_outcome_is_reported_in_the_json_error()
    {
        await using var node = (await FakeStore.StartAsync()).ThatHangsUp();

        var run = await TestRun.OfAsync(["put", "a", "1", "--json", "--endpoints", node.Endpoint]);

        Assert.Equal(5, run.ExitCode);
        Assert.Equal("unknown", Text(ErrorOf(run), "outcome"));
        Assert.False(ErrorOf(run).GetProperty("retryable").GetBoolean());
    }

    [Fact]
    public async Task Status_failures_of_several_nodes_are_combined_into_one_error()
    {
        var (first, second) = (Ports.TakeAddress(), Ports.TakeAddress());

        var run = await TestRun.OfAsync(["status", "--json", "--endpoints", $"{first},{second}"]);

        Assert.Equal(1, run.ExitCode);
        Assert.Equal(2, JsonDocument.Parse(run.Out).RootElement.GetArrayLength());
        Assert.Contains(first, Text(ErrorOf(run), "message"));
        Assert.Contains(second, Text(ErrorOf(run), "message"));
    }

    [Theory]
    [InlineData("-w", "json")]
    [InlineData("-o", "json")]
    [InlineData("--write-out=json")]
    public async Task Aliases_of_the_json_flag_also_give_json_errors(params string[] words)
    {
        var nobody = Ports.TakeAddress();

        var behind = await TestRun.OfAsync(["get", "a", "--endpoints", nobody, .. words]);
        var before = await TestRun.OfAsync([.. words, "get"]);

        Assert.Equal("unreachable", Text(ErrorOf(behind), "code"));
        Assert.Equal("invalid_argument", Text(ErrorOf(before), "code"));
    }

    [Fact]
    public async Task Json_flag_after_a_double_dash_does_not_enable_json_errors()
    {
        var run = await TestRun.OfAsync(["get", "--endpoints", Ports.TakeAddress(), "--", "--json"]);

        Assert.StartsWith("error: cannot reach", run.Error);
    }

    private static JsonElement ErrorOf(TestRun run)
    {
        var line = Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        return Assert.Single(JsonDocument.Parse(line).RootElement.EnumerateObject()).Value;
    }

    private static string? Text(JsonElement error, string field) => error.GetProperty(field).GetString();
}
