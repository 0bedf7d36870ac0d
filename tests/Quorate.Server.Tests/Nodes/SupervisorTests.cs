using Quorate.Raft;

namespace Quorate.Server.Tests.Nodes;

public sealed class SupervisorTests
{
    private readonly TestLog _log = new();
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public async Task Loop_that_throws_is_restarted_and_reported_for_a_while()
    {
        using var supervisor = new Supervisor(_log.CreateLogger(), _clock);
        var (runs, restartDelay) = (0, TimeSpan.FromSeconds(1));

        var running = supervisor.RunAsync(
            "join", _ => ++runs == 1 ? throw new OperationCanceledException("oops") : Task.CompletedTask, default);
        _clock.Advance(restartDelay);
        await running.WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(2, runs);
        Assert.Matches("join.* OperationCanceledException: oops", Assert.Single(_log.Lines));
        Assert.Contains("join", supervisor.Problem);
        _clock.Advance(Supervisor.ReportTime - restartDelay);
        Assert.Null(supervisor.Problem);
    }

    [Fact]
    public async Task Shutdown_is_not_a_failure()
    {
        using var supervisor = new Supervisor(_log.CreateLogger(), _clock);

        await supervisor.RunAsync("join", Task.FromCanceled, new CancellationToken(canceled: true));

        Assert.Equal(0, supervisor.Failures);
    }

    [Fact]
    public async Task Timer_that_throws_keeps_firing_and_is_logged_once()
    {
        using var supervisor = new Supervisor(_log.CreateLogger(), _clock);

        await using (supervisor.TimersFor("check").CreateTimer(
            static _ => throw new FormatException(), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(10)))
        {
            await Wait.UntilAsync(() => supervisor.Failures >= 3);
        }

        Assert.Single(_log.Lines);
    }

    [Fact]
    public async Task Failure_shows_in_health_and_metrics_and_a_violated_invariant_stops_the_node()
    {
        await using var node = new RunningNode();
        await node.StartAsync();
        await node.Server.Ready;
        var supervisor = node.Server.Services.Supervisor;

        await supervisor.TryRunAsync("cleanup", static () => throw new FormatException(), default);

        var health = (await node.GetAsync("/health")).Json;
        Assert.Equal("false", health.GetProperty("health").GetString());
        Assert.Contains("\"cleanup\" failed", health.GetProperty("reason").GetString());
        Assert.Contains("\nquorate_background_task_failures_total 1\n", (await node.GetAsync("/metrics")).Text);
        Assert.Equal("ok\n", (await node.GetAsync("/livez")).Text);

        node.ExpectsFatalError = true;
        await supervisor.RunAsync("cleanup", static _ => throw new InvariantViolationException("bug"), default);

        await Assert.ThrowsAsync<InvariantViolationException>(
            () => node.Server.Stopped.WaitAsync(TimeSpan.FromMinutes(1)));
    }
}
