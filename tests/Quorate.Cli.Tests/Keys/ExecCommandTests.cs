using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Processes;

namespace Quorate.Cli.Tests.Keys;

public sealed class ExecCommandTests(RealNode node) : IClassFixture<RealNode>, IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _prefix = $"{Guid.NewGuid():N}";

    private string Log => Path.Combine(_folder, "log");

    public void Dispose() => _folder.Dispose();

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Later_prefix_overrides_and_values_stay_data()
    {
        const string hostile = "$(exit 9) `exit 9` \"'; *\n\\n ä";
        await PutAsync(("/Smtp/Host", "base"), ("/Smtp:Port", "25"), ("/Smtp/", ""), ("/Odd", hostile), ("/Empty", ""));
        await PutAsync(("-prod/Smtp/Host", "prod"), ("-neighbor/Odd", "wrong"));

        var run = await node.RunAsync(
            "exec", _prefix, $"{_prefix}-prod", "--", "sh", "-c",
            "printf '%s|' \"$Smtp__Host\" \"$Smtp__Port\" \"$Odd\" \"${Empty-unset}\" \"${Smtp__-unset}\" \"$@\" "
            + ">\"$0\"; exit 7",
            Log, "", "--optional");

        Assert.Equal(new TestRun(7, "", ""), run);
        Assert.Equal($"prod|25|{hostile}||unset||--optional|", await File.ReadAllTextAsync(Log));
    }

    [FactNeeding(Needs.Unix, "sh", "env")]
    public async Task Everyday_names_are_variables_and_locks_are_not()
    {
        await PutAsync(("/env", "production"), ("/git_branch", "main"));
        await using var held = await node.Client.Lock.AcquireAsync($"{_prefix}/leader");

        var run = await node.RunAsync("exec", _prefix, "--", "sh", "-c", "env >\"$0\"", Log);

        var variables = await File.ReadAllLinesAsync(Log);
        Assert.Equal(new TestRun(0, "", ""), run);
        Assert.Contains("env=production", variables);
        Assert.Contains("git_branch=main", variables);
        Assert.DoesNotContain(variables, line => line.StartsWith("leader__", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("would set PATH,", "PATH")]
    [InlineData("would set LD_PRELOAD,", "LD_PRELOAD")]
    [InlineData("would set DYLD_INSERT_LIBRARIES,", "DYLD_INSERT_LIBRARIES")]
    [InlineData("would set dotnet_startup_hooks,", "dotnet_startup_hooks")]
    [InlineData("would set https_proxy,", "https_proxy")]
    [InlineData("would set Quorate__Endpoints,", "Quorate/Endpoints")]
    [InlineData("would set QUORATE_ENDPOINTS,", "QUORATE_ENDPOINTS")]
    [InlineData("/A=B\" cannot be a variable", "A=B")]
    [InlineData("/BASH_FUNC_ls%%\" cannot be a variable", "BASH_FUNC_ls%%")]
    [InlineData("/a\\x1b[2J\" cannot be a variable", "a\u001b[2J")]
    [InlineData("/\" cannot be a variable", "")]
    [InlineData("would both be the variable A__B", "A/B", "A__B")]
    [InlineData("no key starts with")]
    public async Task Unusable_keys_keep_the_command_from_starting(string expected, params string[] names)
    {
        await PutAsync([.. names.Select(name => ($"/{name}", "hunter2"))]);

        var run = await node.RunAsync("exec", _prefix, "--", "never-started");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.DoesNotContain("hunter2", run.Error);
    }

    [Theory]
    [InlineData("hunter2\0", 1, 1, "/K0\" cannot be a variable")]
    [InlineData("hunter2", 20_000, 1, "/K0\" cannot be a variable")]
    [InlineData("hunter2", 15_000, 6, "that an environment can hold")]
    public async Task Unusable_values_are_not_printed(string text, int repeats, int keys, string expected)
    {
        var value = string.Concat(Enumerable.Repeat(text, repeats));
        await PutAsync([.. Enumerable.Range(0, keys).Select(number => ($"/K{number}", value))]);

        var run = await node.RunAsync("exec", _prefix, "--", "never-started");

        Assert.Contains(expected, run.Error);
        Assert.DoesNotContain("hunter2", run.Error);
    }

    [Theory]
    [InlineData(2, "COMMAND is missing", "app/", "./server")]
    [InlineData(2, "PREFIX is missing", "--", "./server")]
    [InlineData(2, "PREFIX must not be empty", "", "--", "./server")]
    [InlineData(2, "only to --restart", "app/", "--settle=1s", "--", "./server")]
    [InlineData(1, "cannot run 'never-started'", "none/", "--optional", "--", "never-started")]
    [InlineData(1, "cannot run 'never-started'", "none/", "--optional", "--restart", "--", "never-started")]
    public async Task Invalid_arguments_are_explained(int code, string expected, params string[] words)
    {
        var run = await node.RunAsync(["exec", .. words]);

        Assert.Equal(code, run.ExitCode);
        Assert.Contains(expected, run.Error);
    }

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Command_keeps_our_variables_unless_they_are_allowed_and_gets_no_password()
    {
        await PutAsync(("/KEPT", "key"), ("/REPLACED", "key"), ("/PYTHONPATH", "key"));

        using var exec = QuorateProcess.StartWith(
            [("KEPT", "own"), ("REPLACED", "own"), ("QUORATE_DEST_PASSWORD", "secret")],
            "exec", _prefix, "--endpoints", node.Endpoint, "--timeout=1m", "--dial-timeout=1m", "--allow=REPLACED",
            "--allow=PYTHONPATH", "--", "sh", "-c", "echo $KEPT $REPLACED $PYTHONPATH $QUORATE_DEST_PASSWORD >\"$0\"",
            Log);

        await AwaitLogAsync("own key key\n");
    }

    [FactNeeding(Needs.Unix, "sh", "sleep")]
    public async Task Restart_happens_only_for_a_usable_new_environment()
    {
        await using var cluster = await Testing.TestCluster.StartAsync();
        var kv = cluster.Client.Kv;
        await kv.PutAsync("base/Color", "hidden");
        await kv.PutAsync("app/Color", "red");
        using var exec = LongRun.StartAt(
            cluster.ConnectionString,
            [
                "exec", "base/", "app/", "--restart", "--settle=10ms", "--timeout=1m", "--dial-timeout=1m", "--",
                "sh", "-c", "echo $Color >>\"$0\"; test $Color = last && exit 5; exec sleep 600", Log,
            ]);
        await AwaitLogAsync("red\n");

        await kv.PutAsync("base/Color", "still hidden");
        await kv.PutAsync("app/Color", "binary\0");
        await exec.AwaitErrorAsync("not restarting the command: the value of \"app/Color\"");
        await kv.PutAsync("app/Color", "green");
        await AwaitLogAsync("red\ngreen\n");
        await cluster.Nodes[0].StopAsync();
        await exec.AwaitErrorAsync("Color changed; restarting the command\nwarning: not restarting the command");
        await cluster.Nodes[0].StartAsync();
        await kv.PutAsync("app/Color", "last");
        var run = await exec.EndAsync();

        Assert.Equal((5, 2), (run.ExitCode, run.Error.AsSpan().Count("; restarting the command")));
        Assert.Equal("red\ngreen\nlast\n", await File.ReadAllTextAsync(Log));
    }

    [TheoryNeeding(Needs.Unix, "sh", "sleep")]
    [InlineData("--restart=false")]
    [InlineData("--restart=true")]
    public async Task Stop_signal_reaches_the_command(string option)
    {
        using var exec = LongRun.Start(
            node, "exec", _prefix, "--optional", option, "--", "sh", "-c", "echo up >\"$0\"; exec sleep 600", Log);
        await AwaitLogAsync("up\n");

        Assert.Equal(new TestRun(143, "", ""), await exec.StopAsync());
    }

    private Task AwaitLogAsync(string text) => Wait.UntilAsync(() => File.Exists(Log) && File.ReadAllText(Log) == text);

    private Task PutAsync(params (string Suffix, string Value)[] keys) =>
        Task.WhenAll(keys.Select(key => node.Client.Kv.PutAsync(_prefix + key.Suffix, key.Value)));
}
