namespace Quorate.Simulator;

/// <summary>The result of running one seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Operations">The number of completed client operations.</param>
/// <param name="VirtualUs">Virtual time that passed.</param>
/// <param name="Hash">The hash of its events.</param>
/// <param name="Faults">How often each fault happened.</param>
/// <param name="Checker">The checker that failed; empty if the seed passed.</param>
/// <param name="Objection">The failure message.</param>
internal sealed record SeedResult(
    ulong Seed, long Operations, long VirtualUs, ulong Hash, FaultTable Faults, string Checker, string Objection)
{
    public bool IsClean => Checker.Length == 0;

    /// <summary>Runs one seed from its beginning to its end.</summary>
    public static SeedResult Of(ulong seed, RunOptions options)
    {
        var cluster = new SimCluster(seed, options);
        var checker = "";
        var objection = "";
        try
        {
            cluster.Run();
        }
        catch (CheckerException fault)
        {
            checker = fault.Checker;
            objection = fault.Message;
        }
        catch (Exception fault) when (fault is not SimulatorException)
        {
            // An unhandled exception also fails the seed, because it would crash the process in production.
            checker = "Crash";
            objection = fault.ToString();
        }
        finally
        {
            cluster.Dispose();
        }

        var operations = cluster.History.Completed + cluster.Transactions.History.Count
            + cluster.Table[FaultKind.LockAcquired] + cluster.Table[FaultKind.CallServed]
            + (cluster.Checker.Revisions?.Model.State.Revision ?? 0);
        return new SeedResult(
            seed, operations, cluster.ElapsedUs, cluster.Hash, cluster.Table, checker,
            objection.Length == 0 ? "" : $"{objection}{Environment.NewLine}  {cluster.Plan}");
    }
}
