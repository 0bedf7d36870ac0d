using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Checks that a state loaded from a snapshot equals the live state that was saved, including derived indexes.
/// Comparing the states' rolling hashes is not enough, because a snapshot stores the hash and loading copies it back.
/// If the snapshot lost data, the hashes would still match until a later entry depended on that data.
/// </summary>
internal sealed class RebuildChecker(SimCluster cluster, SimRandom random)
{
    private const long MeanPauseUs = 10_000_000;

    /// <summary>
    /// Schedules checks of random machines until fault injection ends. Does nothing unless the seed enables edge-case
    /// requests (<c>FaultKind.OddRequest</c>).
    /// </summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.OddRequest))
        {
            cluster.Events.After(random.Exponential(MeanPauseUs), () =>
            {
                if (cluster.IsFaulty)
                {
                    CheckOneOf(cluster.Nodes);
                    Begin();
                }
            });
        }
    }

    /// <summary>Picks one of the given machines, and checks it if it is running.</summary>
    public void CheckOneOf(IReadOnlyList<SimNode> nodes)
    {
        if (random.Pick(nodes) is { IsUp: true, Member.Machine: { Board.Current.IsUnloaded: false } machine } node
            && node.Inspect(() => FindDifference(node, machine)) is { } difference)
        {
            throw new CheckerException(
                "Rebuild", $"a snapshot of machine {node.Number} at {machine.Applied} loads as {difference}");
        }
    }

    private static string? FindDifference(SimNode node, StateMachine machine)
    {
        try
        {
            return StateImage.OfRebuilt(machine).FindDifference(StateImage.Of(machine));
        }
        catch (DamageException damage) when (node.HasRotted(damage.Path))
        {
            return null;
        }
    }
}
