using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>Scheduled jobs in real hosts, with real elections and a fake time of day.</summary>
public sealed class ScheduledJobTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    private static readonly DateTimeOffset Midnight = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly string _name = $"{Guid.NewGuid():N}";
    private readonly FakeTimeProvider _clock = new(Midnight.AddMinutes(10));
    private readonly TestLog _log = new();
    private readonly Runs _runs = new();

    [Fact]
    public async Task Each_occurrence_runs_once_in_its_own_scope_through_a_handover_and_a_leader_kill()
    {
        await using var a = await StartAsync("a");
        await RunAtAsync(hour: 1);
        await using var b = await StartAsync("b");
        await RunAtAsync(hour: 2);

        await a.Host.StopAsync();
        var leader = await nodes.Cluster.WaitForLeaderAsync();
        await leader.KillAsync();
        await RunAtAsync(hour: 3);
        await leader.StartAsync();

        Assert.Equal([(1, 1), (2, 1), (3, 1)], _runs.Started);
        Assert.Equal(3, _runs.Disposed);
        Assert.Equal("b", (string?)(await ReadAsync("start"))!["instance"]);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(b)).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Missed_occurrences_run_once_unless_the_job_opts_out(bool optsOut)
    {
        Action<ScheduledJobOptions> configure = options => options.MaxDelay = optsOut ? TimeSpan.FromMinutes(5) : null;
        await using (await StartAsync("a", configure))
        {
            await WaitForLogAsync("is next due at 2027-01-01 01:00:00Z");
        }

        _clock.SetUtcNow(Midnight.AddHours(3.5));
        await using var app = await StartAsync("b", configure);
        await WaitForLogAsync("is next due at 2027-01-01 04:00:00Z");
        await RunAtAsync(hour: 4);

        Assert.Equal(optsOut ? [(4, 1)] : [(3, 1), (4, 1)], _runs.Started);
        Assert.Contains(_log.Lines, line => line.Contains(optsOut ? "Skipped the job" : "missed its occurrences"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_lease_cancels_the_run_which_starts_again_only_on_request(bool reruns)
    {
        _runs.Body = static (run, token) => Task.Delay(run is { Occurrence.Hour: 1, Attempt: 1 } ? -1 : 0, token);
        await using var app = await StartAsync("a", options => options.RerunInterrupted = reruns);
        _clock.SetUtcNow(Midnight.AddHours(1));
        await TickUntilAsync(() => Task.FromResult(!_runs.Started.IsEmpty));

        var election = await nodes.Client.Kv.GetAsync(KeyRange.Prefix($"scheduled-jobs/{_name}/leader/"));
        await nodes.Client.Lease.RevokeAsync(election.First!.Lease);

        await WaitForLogAsync("is next due at 2027-01-01 02:00:00Z");
        Assert.Equal(reruns ? [(1, 1), (1, 2)] : [(1, 1)], _runs.Started);
        Assert.Equal(reruns ? "succeeded" : "interrupted", (string?)(await ReadAsync("outcome"))!["result"]);
    }

    [Fact]
    public async Task Long_run_delays_the_next_one_and_degrades_the_health()
    {
        var release = new TaskCompletionSource();
        _runs.Body = (_, token) => release.Task.WaitAsync(token);
        await using var app = await StartAsync("a");
        _clock.SetUtcNow(Midnight.AddHours(1));
        await TickUntilAsync(() => Task.FromResult(!_runs.Started.IsEmpty));

        _clock.SetUtcNow(Midnight.AddHours(3.5));
        await WaitForProblemAsync(app, "the run for 2027-01-01 01:00:00Z on a has not ended");
        Assert.Single(_runs.Started);
        release.SetResult();

        await WaitForLogAsync("is next due at 2027-01-01 04:00:00Z");
        Assert.Equal([(1, 1), (3, 1)], _runs.Started);
    }

    [Fact]
    public async Task Failure_is_logged_counted_stored_and_shown_by_every_instance_until_a_run_succeeds()
    {
        _runs.Body = static (run, _) => run.Occurrence.Hour == 1 ? throw new IOException("full") : Task.CompletedTask;
        await using var a = await StartAsync("a");
        using var outcomes = new MetricCollector<long>(
            a.Get<IMeterFactory>(), "Quorate.Client", "quorate.job.outcomes");

        await RunAtAsync(hour: 1);
        await using var b = await StartAsync("b");

        Assert.Equal("IOException: full", (string?)(await ReadAsync("outcome"))!["error"]);
        Assert.IsType<IOException>(Assert.Single(_log.Records, one => one.Level == LogLevel.Error).Exception);
        await WaitForProblemAsync(b, "failed on a: IOException: full");
        await RunAtAsync(hour: 2);
        await Wait.UntilAsync(async () => (await CheckAsync(b)).Status == HealthStatus.Healthy);
        Assert.Equal(
            ["failed", "succeeded"], outcomes.GetMeasurementSnapshot().Select(one => one.Tags["quorate.job.result"]));
    }

    [Fact]
    public async Task Changed_schedule_does_not_run_for_times_before_the_change()
    {
        await using (await StartAsync("a", cron: "0 1 * * *"))
        {
            await RunAtAsync(hour: 1);
        }

        _clock.SetUtcNow(Midnight.AddHours(12));
        await using var app = await StartAsync("a", options => options.TimeZone = ScheduleModel.Zone, "0 5 * * *");

        await WaitForLogAsync("is next due at 2027-01-02 04:00:00Z");
        Assert.Single(_runs.Started);
    }

    [Fact]
    public async Task Instance_whose_schedule_the_leader_does_not_follow_reports_its_overdue_run()
    {
        await using var leader = await StartAsync("a", cron: "0 23 * * *");
        await WaitForLogAsync("is next due at 2027-01-01 23:00:00Z");
        await using var other = await StartAsync("b");
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(other)).Status);

        _clock.SetUtcNow(Midnight.AddHours(1.5));

        await WaitForProblemAsync(other, "another schedule, '0 23 * * *'");
    }

    [Fact]
    public async Task Start_in_the_future_is_reported_and_the_advice_resumes_the_job_without_a_repeat()
    {
        await using (await StartAsync("a"))
        {
            await RunAtAsync(hour: 1);
        }

        await using (await StartAsync("fast", clock: new FakeTimeProvider(Midnight.AddYears(1))))
        {
            await WaitForLogAsync("is next due at 2028");
        }

        await using (var blocked = await StartAsync("b"))
        {
            await WaitForProblemAsync(blocked, $"delete the key 'scheduled-jobs/{_name}/schedule', and then");
            await WaitForLogAsync("a clock is or was wrong");
        }

        await nodes.Client.Kv.DeleteAsync($"scheduled-jobs/{_name}/schedule");
        await nodes.Client.Kv.DeleteAsync($"scheduled-jobs/{_name}/start");
        _log.Clear();

        await using var app = await StartAsync("c");
        await WaitForLogAsync("is next due at 2027-01-01 02:00:00Z");
        await RunAtAsync(hour: 2);
        Assert.Equal([(1, 1), (0, 1), (2, 1)], _runs.Started);
    }

    [Fact]
    public async Task Damaged_key_stops_the_job_and_is_reported()
    {
        await nodes.Client.Kv.PutAsync($"scheduled-jobs/{_name}/start", "{}");

        await using var app = await StartAsync("a", cron: "* * * * * *");
        _clock.Advance(TimeSpan.FromHours(1));

        await WaitForLogAsync("/start' has an invalid value");
        await WaitForProblemAsync(app, "/start' has an invalid value");
        Assert.Empty(_runs.Started);
    }

    [Theory]
    [InlineData("job", "* * *", "'* * *' of the job 'job' is invalid")]
    [InlineData("job", "* * * *", "It has 4 fields")]
    [InlineData("job", "61 * * * *", "Minutes")]
    [InlineData("job", "0 0 30 2 *", "never occurs")]
    [InlineData("job", "H * * * *", "H is not supported")]
    [InlineData("taken", "@daily", "already registered")]
    [InlineData("taken/leader", "@daily", "reserved segment")]
    public void Invalid_job_fails_when_it_is_registered(string name, string cron, string expected)
    {
        var services = new ServiceCollection().AddQuorateScheduledJob<Job>("taken", "@hourly");

        var error = Assert.Throws<ArgumentException>(() => services.AddQuorateScheduledJob<Job>(name, cron));

        Assert.Contains(expected, error.Message);
    }

    [Fact]
    public Task Invalid_option_fails_startup() => Assert.ThrowsAsync<OptionsValidationException>(
        () => StartAsync("a", static options => options.MaxDelay = TimeSpan.Zero));

    private Task<App> StartAsync(
        string identity, Action<ScheduledJobOptions>? configure = null, string cron = "@hourly",
        TimeProvider? clock = null) => App.StartAsync(nodes.Client, services =>
    {
        services.AddSingleton(clock ?? _clock).AddSingleton(_runs).AddMetrics().AddHealthChecks();
        services.AddLogging(logging => logging.AddProvider(_log).AddFilter("Microsoft", LogLevel.None));
        services.AddQuorateScheduledJob<Job>(_name, cron, configure + (options =>
        {
            options.Identity = identity;
            options.LeaseDuration = TimeSpan.FromMinutes(10);
        }));
    });

    private async Task RunAtAsync(int hour)
    {
        _clock.SetUtcNow(Midnight.AddHours(hour));
        await TickUntilAsync(async () =>
            (DateTimeOffset?)(await ReadAsync("outcome"))?["occurrence"] == Midnight.AddHours(hour));
    }

    private Task WaitForLogAsync(string text) =>
        TickUntilAsync(() => Task.FromResult(_log.Lines.Any(line => line.Contains(text))));

    // The scheduler's retries wait on the fake clock too, so it must not stand still.
    private Task TickUntilAsync(Func<Task<bool>> holds) => Wait.UntilAsync(() =>
    {
        _clock.Advance(TimeSpan.FromMilliseconds(10));
        return holds();
    });

    private async Task<JsonNode?> ReadAsync(string key) =>
        await nodes.Client.Kv.GetStringAsync($"scheduled-jobs/{_name}/{key}") is { } text ? JsonNode.Parse(text) : null;

    private async Task<HealthReportEntry> CheckAsync(App app) =>
        (await app.Get<HealthCheckService>().CheckHealthAsync()).Entries[$"quorate_job_{_name}"];

    private Task WaitForProblemAsync(App app, string text) => Wait.UntilAsync(async () =>
        await CheckAsync(app) is { Status: HealthStatus.Degraded, Description: { } found } && found.Contains(text));

    private sealed class Runs
    {
        public ConcurrentQueue<(int Hour, int Attempt)> Started { get; } = new();

        public int Disposed { get; set; }

        public Func<ScheduledJobContext, CancellationToken, Task> Body { get; set; } = (_, _) => Task.CompletedTask;
    }

    private sealed class Job(Runs runs, LeaderContext leader) : IScheduledJob, IDisposable
    {
        public Task RunAsync(ScheduledJobContext context, CancellationToken cancellationToken)
        {
            Assert.Same(leader, context.Leader);
            runs.Started.Enqueue((context.Occurrence.Hour, context.Attempt));
            return runs.Body(context, cancellationToken);
        }

        public void Dispose() => runs.Disposed++;
    }
}
