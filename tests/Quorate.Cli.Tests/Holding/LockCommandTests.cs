using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Holding;

/// <summary><c>lock</c> and <c>elect</c>, at a real node.</summary>
[Trait("Tier", "Extended")]
public sealed class LockCommandTests(RealNode node) : IClassFixture<RealNode>
{
    [Fact]
    public async Task Lock_is_held_until_control_c_and_then_released()
    {
        using var first = LongRun.Start(node, "lock", "door");
        await first.AwaitAsync("door/");
        using var second = LongRun.Start(node, "lock", "door");
        using var third = LongRun.Start(node, "lock", "door");
        await AwaitKeysAsync("door/", 3);

        var held = await first.StopAsync();
        await Task.WhenAny(second.AwaitAsync("door/"), third.AwaitAsync("door/"));
        var others = await Task.WhenAll(second.StopAsync(), third.StopAsync());

        Assert.Equal((0, ""), (held.ExitCode, held.Error));
        Assert.Matches("^door/[0-9a-f]+\n\n$", held.Out);
        Assert.Contains(others, other => other.ExitCode == 0);
        await AwaitKeysAsync("door/", 0);
    }

    [Fact]
    public async Task Lock_command_exits_with_an_error_if_interrupted_while_waiting()
    {
        using var first = LongRun.Start(node, "lock", "gate");
        await first.AwaitAsync("gate/");
        using var second = LongRun.Start(node, "lock", "gate");
        await second.AwaitErrorAsync("Waiting");

        var given = await second.StopAsync();

        Assert.Equal((1, ""), (given.ExitCode, given.Out));
        Assert.Matches(
            "^Waiting behind the key \"gate/[0-9a-f]+\" \\(lease [0-9a-f]+\\).\nerror: interrupted while waiting\n$",
            given.Error);
        await AwaitKeysAsync("gate/", 1);
    }

    [Fact]
    public async Task Lock_command_that_is_blocked_by_a_key_without_a_lease_prints_that_key()
    {
        await node.RunAsync("put", "users/ada\u001b[2J", "1");
        using var waiting = LongRun.Start(node, "lock", "users");

        await waiting.AwaitErrorAsync("Waiting behind the key \"users/ada\\x1b[2J\", which has no lease");

        Assert.Contains("Every key under \"users/\" counts as a holder", (await waiting.StopAsync()).Error);
    }

    [Theory]
    [InlineData("report", "--try")]
    [InlineData("backup", "--acquire-timeout=1s")]
    public async Task Key_without_a_lease_is_an_error_and_not_a_skipped_run(string name, string flag)
    {
        await node.RunAsync("put", $"{name}/last\u001b[2J", "today");

        var run = await node.RunAsync("lock", name, flag, "--", "never-started");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"error: the lock \"{name}\" is blocked by the key \"{name}/last\\x1b[2J\"", run.Error);
    }

    [Fact]
    public async Task Run_is_skipped_while_a_holder_keeps_its_progress_under_the_lock_name()
    {
        await using var held = await node.Client.Lock.AcquireAsync("busy");
        await node.RunAsync("put", "busy/progress", "half");

        var run = await node.RunAsync("lock", "busy", "--try", "--", "never-started");

        Assert.Equal(75, run.ExitCode);
    }

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Command_runs_while_the_lock_is_held()
    {
        var file = Path.GetTempFileName();
        const string script = "echo \"$ETCD_LOCK_KEY $ETCD_LOCK_REV\" > \"$1\"; exit 7";

        var run = await node.RunAsync("lock", "job", "--ttl", "30", "--", "sh", "-c", script, "--", file);
        var told = await File.ReadAllTextAsync(file);
        File.Delete(file);

        Assert.Equal((7, "", ""), (run.ExitCode, run.Out, run.Error));
        Assert.Matches("^job/[0-9a-f]+ [0-9]+\n$", told);
        await AwaitKeysAsync("job/", 0);
    }

    [FactNeeding(Needs.Unix, "sh", "sleep")]
    public async Task Command_is_stopped_when_the_lock_is_lost()
    {
        // The lock's key exists before the lock is acquired, so the command deletes a file to show that it started.
        var file = Path.GetTempFileName();
        using var held = LongRun.Start(node, "lock", "lost", "--", "sh", "-c", "rm \"$0\"; exec sleep 600", file);
        await Wait.UntilAsync(() => !File.Exists(file));
        var key = (await node.RunAsync("get", "lost/", "--prefix", "--keys-only")).Out.Trim();
        await node.RunAsync("lease", "revoke", key.Split('/')[1]);

        var run = await held.EndAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("lost \"lost\": its lease expired or was revoked", run.Error);
    }

    [Fact]
    public async Task Elect_makes_the_next_candidate_the_leader_when_the_current_leader_stops()
    {
        using var listener = LongRun.Start(node, "elect", "-l", "boss");
        using var first = LongRun.Start(node, "elect", "boss", "ada");
        await first.AwaitAsync("\nada\n");
        using var second = LongRun.Start(node, "elect", "boss", "bob");
        await AwaitKeysAsync("boss/", 2);
        await listener.AwaitAsync("\nada\n");

        var led = await first.StopAsync();
        await second.AwaitAsync("\nbob\n");
        await listener.AwaitAsync("\nbob\n");

        Assert.Equal((0, ""), (led.ExitCode, led.Error));
        Assert.Equal(0, (await second.StopAsync()).ExitCode);
        Assert.Equal(0, (await listener.StopAsync()).ExitCode);
    }

    [Theory]
    [InlineData("'9999999999999' is too long", "lock", "a", "--ttl", "9999999999999")]
    [InlineData("NAME is missing", "lock")]
    [InlineData("VALUE is missing; use --listen to observe the election", "elect", "boss")]
    [InlineData("--listen does not accept a VALUE", "elect", "boss", "ada", "-l")]
    public async Task Invalid_arguments_are_explained(string expected, params string[] words)
    {
        var run = await TestRun.OfAsync(words);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
    }

    [Fact]
    public async Task Lock_reports_an_error_if_the_command_to_run_is_an_empty_string() =>
        Assert.Contains("cannot run ''", (await node.RunAsync("lock", "empty", "--", "")).Error);

    [FactNeeding(Needs.Unix, "sh")]
    public async Task Child_processes_of_the_command_are_stopped_too()
    {
        // The outer shell traps SIGTERM and waits for its child, so it exits with 9 only once the child has stopped.
        const string script = "trap : TERM; sh -c 'rm \"$0\"; exec sleep 120' \"$0\"; exit 9";
        var file = Path.GetTempFileName();
        using var held = LongRun.Start(node, "lock", "family", "--", "sh", "-c", script, file);
        await Wait.UntilAsync(() => !File.Exists(file));

        Assert.Equal(9, (await held.StopAsync()).ExitCode);
    }

    [TheoryNeeding(Needs.Unix, "sh")]
    [InlineData("--try")]
    [InlineData("--acquire-timeout=1s")]
    public async Task Command_is_skipped_while_the_lock_is_held_and_runs_when_it_is_free(string flag)
    {
        string[] job = ["lock", "cron", flag, "--", "sh", "-c", "exit 7"];
        using var first = LongRun.Start(node, "lock", "cron", "--ttl", "2m");
        await first.AwaitAsync("cron/");

        var skipped = await node.RunAsync(job);
        await first.StopAsync();
        await AwaitKeysAsync("cron/", 0);

        Assert.Equal(75, skipped.ExitCode);
        Assert.Contains("the lock \"cron\" is held", skipped.Error);
        Assert.Equal(7, (await node.RunAsync(job)).ExitCode);
    }

    [TheoryNeeding(Needs.Linux, "sh", "sleep")]
    [InlineData("sh -c \"$1\" \"$0\"; true")]
    [InlineData("(sh -c \"$1\" \"$0\" &); exec sleep 120")]
    public async Task Lock_is_held_until_the_workers_of_a_stopped_script_have_exited(string script)
    {
        const string worker = "trap '' TERM; : >\"$0\"; while [ -e \"$0\" ]; do sleep 0.1; done";
        using var folder = new TempFolder();
        var running = Path.Combine(folder, "running");
        using var held = LongRun.Start(node, "lock", "slow", "--ttl", "2m", "--", "sh", "-c", script, running, worker);
        await Wait.UntilAsync(() => File.Exists(running));

        var stopping = held.StopAsync();
        await held.AwaitErrorAsync("waiting for these processes");
        await AwaitKeysAsync("slow/", 1);
        File.Delete(running);

        Assert.Equal(143, (await stopping).ExitCode);
        await AwaitKeysAsync("slow/", 0);
    }

    private Task AwaitKeysAsync(string prefix, int count) => Wait.UntilAsync(
        async () => (await node.RunAsync("get", prefix, "--prefix", "--count-only")).Out == $"{count}\n");
}
