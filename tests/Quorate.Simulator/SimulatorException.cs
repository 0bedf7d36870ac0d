namespace Quorate.Simulator;

/// <summary>Reports a bug in the simulator, or in how a node uses it.</summary>
internal sealed class SimulatorException(string because) : Exception(because);

/// <summary>A checker has found an invariant violation.</summary>
internal sealed class CheckerException(string checker, string because) : Exception($"{checker}: {because}")
{
    /// <summary>The checker's name, such as <c>ElectionSafety</c>.</summary>
    public string Checker { get; } = checker;
}

/// <summary>An injected process crash. Product code never catches it.</summary>
internal sealed class SimulatedCrashException() : Exception("The simulated process has ended.");
