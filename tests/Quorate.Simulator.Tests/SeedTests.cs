namespace Quorate.Simulator.Tests;

/// <summary>Runs enough seeds to check that the faults of each workload occur.</summary>
[Trait("Tier", "Simulator")]
public sealed class SeedTests
{
    [Fact]
    [Trait("Tier", "Nightly")]
    public void Forty_seeds_with_membership_changes_pass()
    {
        using var output = new StringWriter();

        var exit = Entry.Run(["--from", "1", "--seeds", "40", "--workload", "membership"], output, TextWriter.Null);

        Assert.True(exit == 0, output.ToString());
    }

    [Fact]
    public void Seeds_with_upgrades_pass_and_cover_every_way_to_reject_an_old_build()
    {
        Assert.True(Workload.TryLoad("upgrade", out var scenario, out var error), error);
        var faults = new FaultTable();
        static bool IsWanted(FaultKind kind) =>
            kind is >= FaultKind.MachineUpgraded and <= FaultKind.EarlyCommandRefused;

        // Run extra seeds until every wanted fault has occurred. A fixed list is not enough, because any code change
        // alters which seeds reach the rare faults.
        for (var seed = 1UL; seed <= 12 || (seed <= 100 && faults.NeverFired.Any(IsWanted)); seed++)
        {
            var result = SeedResult.Of(seed, new RunOptions { Workload = scenario });
            Assert.True(result.IsClean, $"seed {seed}: {result.Objection}");
            faults.Add(result.Faults);
        }

        Assert.DoesNotContain(faults.NeverFired, IsWanted);
    }

    [Fact]
    public void Seeds_pass_when_all_members_change_their_addresses_at_once()
    {
        Assert.True(Workload.TryLoad("moves", out var scenario, out var error), error);
        var faults = new FaultTable();
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var result = SeedResult.Of(seed, new RunOptions { Workload = scenario });
            Assert.True(result.IsClean, $"seed {seed}: {result.Objection}");
            faults.Add(result.Faults);
        }

        Assert.True(faults[FaultKind.ClusterMoved] > 12, $"moved {faults[FaultKind.ClusterMoved]} times");
    }

    [Fact]
    public void Seeds_with_transactions_are_serializable_although_many_commits_conflict()
    {
        Assert.True(Workload.TryLoad("transactions", out var scenario, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = scenario }, from: 1, count: 30);

        Assert.Null(runner.Run()?.Objection);
        Assert.True(runner.Faults[FaultKind.TxnConflict] * 19 >= runner.Faults[FaultKind.TxnCommitted]);
        Assert.DoesNotContain(
            runner.Faults.NeverFired, kind => kind is >= FaultKind.TxnCommitted and <= FaultKind.TxnReadAhead);
    }

    [Fact]
    public void A_lock_has_one_holder_at_a_time_even_if_lock_calls_are_abandoned()
    {
        Assert.True(Workload.TryLoad("locks", out var scenario, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = scenario }, from: 1, count: 10);

        Assert.Null(runner.Run()?.Objection);
        Assert.DoesNotContain(
            runner.Faults.NeverFired, kind => kind is >= FaultKind.LockAcquired and <= FaultKind.LockAbandoned);
    }

    [Fact]
    public void Seeds_with_users_and_roles_apply_only_permitted_commands()
    {
        Assert.True(Workload.TryLoad("auth", out var scenario, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = scenario }, from: 1, count: 5);

        Assert.Null(runner.Run()?.Objection);
        Assert.DoesNotContain(
            runner.Faults.NeverFired, kind => kind is >= FaultKind.AuthChanged and <= FaultKind.AuthUnnoticed);
    }

    [Fact]
    public void Seeds_with_edge_case_requests_pass()
    {
        Assert.True(Workload.TryLoad("odd-requests", out var scenario, out var error), error);
        var runner = new SeedRunner(new RunOptions { Workload = scenario }, from: 1, count: 4);

        Assert.Null(runner.Run()?.Objection);
        Assert.True(runner.Faults[FaultKind.OddRequest] > 1000, $"{runner.Faults[FaultKind.OddRequest]} odd requests");
    }

    [Fact]
    public void Some_default_seeds_send_edge_case_requests()
    {
        var plans = Enumerable.Range(1, 200)
            .Select(static seed => new SeedPlan(new SimRandom((ulong)seed).Fork("plan"), Workload.Swarm));

        Assert.InRange(plans.Count(static plan => plan.Has(FaultKind.OddRequest)), 25, 75);
    }

    [Fact]
    public void Two_hundred_seeds_pass_and_cover_the_fault_model()
    {
        using var output = new StringWriter();

        var exit = Entry.Run(["--from", "1", "--seeds", "200"], output, TextWriter.Null);

        Assert.True(exit == 0, output.ToString());
        Assert.Matches(@"200 seeds, \d+ operations, \d+ faults, clean in \d+ s", output.ToString());
    }
}
