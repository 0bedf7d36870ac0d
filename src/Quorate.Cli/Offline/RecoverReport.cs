using Quorate.Cli.Terminal;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Cli.Offline;

/// <summary>Prints a recovery's starting point, possible data loss and result as text.</summary>
internal static class RecoverReport
{
    /// <summary>
    /// The caveat that is printed with "nothing is lost". It is needed because a data directory does not record that it
    /// was restored from an older copy.
    /// </summary>
    public const string MajorityAssumption =
        "no surveyed directory is an older copy or a restored disk image, which cannot always be detected";

    public static void PrintPlan(TextWriter output, RecoveryPlan plan)
    {
        Print(output, plan.Own);
        foreach (var other in plan.Others)
        {
            Print(output, other);
        }

        var own = plan.Own;
        var members = string.Join(", ", own.Roster.Members.Select(member => $"\"{member.Name}\""));
        output.WriteLine(
            $"Last known members (entry {own.Config.Index}): {TablePrinter.Printable(members)}; "
            + $"{plan.NotSurveyed.Count} not surveyed.");
        output.WriteLine(plan.KnownCommitted == EntryId.Zero
            ? "No entry is known to be committed; all entries are kept."
            : $"Entries up to {plan.KnownCommitted.Index} are known to be committed; all entries are kept.");
        PrintDoubts(output, plan);
        var name = TablePrinter.Printable(plan.Name);
        output.WriteLine($"\"{name}\" will become a single-member cluster with a new cluster id and all entries up to "
            + $"{own.Last.Index}. Never start another member of the old cluster again.");
    }

    public static void PrintDone(TextWriter output, RecoveryPlan plan, RecoveredCluster cluster, string keptIdentity)
    {
        var who = TablePrinter.Printable($"{cluster.Identity}");
        output.WriteLine($"done: {who}, {cluster.Keys} keys, revision {cluster.Revision}.");
        output.WriteLine(
            "Start the node with its usual flags. Keep the other nodes' data directories, which may hold later "
            + "writes: start those nodes with new ones and --bootstrap never, then add them as new members.");
        output.WriteLine(
            $"The previous data is still in {plan.Own.Path}. Once the cluster is healthy and backed up, stop the "
            + $"node and delete the file {keptIdentity} there; the next startup then reclaims the space.");
    }

    private static void Print(TextWriter output, DirectorySurvey survey)
    {
        output.WriteLine($"{survey.Path}: {TablePrinter.Printable($"{survey}")}");
        foreach (var warning in survey.Warnings)
        {
            output.WriteLine($"  {TablePrinter.Printable(warning)}");
        }
    }

    private static void PrintDoubts(TextWriter output, RecoveryPlan plan)
    {
        if (plan.HasMajority)
        {
            output.WriteLine(
                "A majority of the voters was surveyed: no acknowledged write is lost, provided that "
                + $"{MajorityAssumption}. If these nodes can reach each other, starting them should restore the "
                + "cluster without a recovery.");
        }

        if (plan.Doubts.Count > 0)
        {
            output.WriteLine("Possible data loss:");
        }

        foreach (var doubt in plan.Doubts)
        {
            output.WriteLine($"  - {TablePrinter.Printable(doubt)}");
        }
    }
}
