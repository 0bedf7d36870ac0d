using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Salvage;

/// <summary>Lets <c>quorate recover</c> continue despite damage, if no current value is lost.</summary>
internal static class DamagedSurvivor
{
    /// <summary>
    /// Verifies and loads the data directory that is being recovered. Adds a warning to the plan for any damage found.
    /// </summary>
    /// <exception cref="RecoveryRefusedException">A current value is lost or uncertain.</exception>
    public static SalvagedState Load(RecoveryPlan plan)
    {
        var source = SalvageSource.Open(new RealFileSystem(), plan.Own.Path);
        var state = new DirectorySalvage(source).Load(plan.Own.Last.Index);
        var damage = source.Files.Findings.Select(SalvagePrinter.Describe).ToList();
        if (!state.Losses.HasAllCurrentValues || state.Machine.Applied.Index != plan.Own.Last.Index.Value)
        {
            state.Dispose();
            var path = ShellLine.Quoted(plan.Own.Path);
            throw new RecoveryRefusedException(
                $"{damage.Concat(state.Losses.Gaps).First()}. Current values are affected, so nothing was changed. "
                + $"Recover another member's directory, or list the damage with `quorate db verify {path}` and save "
                + $"everything else with `quorate db salvage {path} salvaged.db`");
        }

        plan.AddDoubts(damage.Select(static finding => $"{finding}; no current value is lost"));

        // Compact the damaged history, so that a client that resumes from one of its revisions gets an error instead of
        // wrong data.
        if (state.Losses.Lost.Max(static lost => lost.SupersededAt) is { } revision)
        {
            state.Machine.DiscardHistoryBefore(new Mvcc.Revision(revision));
            plan.AddDoubts([$"the history before revision {revision} is compacted, because part of it is damaged"]);
        }

        return state;
    }
}
