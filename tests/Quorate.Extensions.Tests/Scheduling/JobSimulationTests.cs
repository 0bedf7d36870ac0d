using Quorate.Client;
using Quorate.Server;

namespace Quorate.Extensions.Tests.Scheduling;

public sealed class JobSimulationTests : ClusterFixture
{
    private const int Seeds = 90;

    // What the seeds must reach between them, or the test would prove nothing about it.
    private static readonly string[] Situations =
    [
        "succeeded", "failed", "interrupted", "skip", "attempt 2", "attempt 3", "fenced claim", "late claim",
        "30 2 * * * at 03-28 01:00", "30 2 * * * at 10-31 00:30", "*/20 1-3 * * * at 03-28 01:00",
        "*/20 1-3 * * * at 10-31 00:20", "*/20 1-3 * * * at 10-31 01:20", "0 * * * * at 10-31 01:00",
    ];

    [Fact]
    public async Task No_occurrence_starts_twice_and_none_that_is_promised_is_missed()
    {
        HashSet<string> covered = [];
        await using var client = new QuorateClient(Server.CallInvoker, new() { CallTimeout = Wait.Limit });

        for (var seed = 0; seed < Seeds; seed++)
        {
            var simulation = new JobSimulation(seed, client.Kv, covered);

            // Without a synchronization context, a scheduler continues inline, and so in the order of the seed.
            await Task.Run(simulation.RunAsync).WaitAsync(Wait.Limit);

            var violations = simulation.Model.Violations;
            Assert.True(violations.Count == 0, $"seed {seed}: {violations.FirstOrDefault()}");
        }

        Assert.Empty(Situations.Except(covered));
    }

    [Fact]
    public void Latest_occurrence_matches_the_model_around_daylight_saving_changes()
    {
        foreach (var model in ScheduleModel.All)
        {
            var schedule = JobSchedule.Parse(model.Cron) with { Zone = ScheduleModel.Zone };
            foreach (var change in (DateTimeOffset[])[ScheduleModel.Spring, ScheduleModel.Autumn])
            {
                var first = model.Latest(change.AddDays(-3));
                for (var now = change.AddHours(-3); now < change.AddHours(3); now = now.AddSeconds(59.5))
                {
                    Assert.Equal(model.Latest(now), schedule.Latest(first, now));
                }
            }
        }
    }

    protected override void Configure(EmbeddedNodeOptions node) => node.InMemory = true;
}
