using System.Diagnostics;

namespace Quorate.Simulator;

/// <summary>
/// Visits, breadth first, every state that the abstract model can reach within its bounds, and checks each against
/// <see cref="AbstractLaws"/>.
/// </summary>
internal static class AbstractExplorer
{
    private const int StatesMax = 120_000_000;

    /// <summary>Explores until there are no new states, or until time or memory runs out.</summary>
    /// <exception cref="CheckerException">A reachable state violates an invariant.</exception>
    public static AbstractExploration Explore(AbstractBounds bounds, TimeSpan within, int statesMax = StatesMax)
    {
        var watch = Stopwatch.StartNew();
        var steps = new AbstractSteps(bounds);
        var seen = new HashSet<UInt128>();
        var layer = new List<AbstractState> { default };
        seen.Add(layer[0].Hash());
        var depth = 0;
        while (layer.Count > 0)
        {
            var next = new List<AbstractState>();
            for (var i = 0; i < layer.Count; i++)
            {
                Visit(layer[i], bounds, steps, seen, next);
                if (i % 1024 == 0 && (watch.Elapsed > within || seen.Count > statesMax))
                {
                    return new AbstractExploration(seen.Count, depth, IsAll: false);
                }
            }

            layer = next;
            depth++;
        }

        return new AbstractExploration(seen.Count, depth, IsAll: true);
    }

    private static void Visit(
        in AbstractState state, AbstractBounds bounds, AbstractSteps steps, HashSet<UInt128> seen,
        List<AbstractState> next)
    {
        foreach (var reached in steps.From(state))
        {
            var fresh = reached;
            AbstractLaws.Hold(ref fresh, bounds);
            AbstractPruning.Prune(ref fresh);
            if (seen.Add(fresh.Hash()))
            {
                next.Add(fresh);
            }
        }
    }
}

/// <summary>The result of an exploration.</summary>
/// <param name="States">The number of distinct states visited.</param>
/// <param name="Depth">The greatest depth at which all states were visited.</param>
/// <param name="IsAll">Whether the state space was exhausted.</param>
internal sealed record AbstractExploration(long States, int Depth, bool IsAll)
{
    public override string ToString() =>
        $"{States} states, {(IsAll ? "all there are" : "all")} within {Depth} steps";
}
