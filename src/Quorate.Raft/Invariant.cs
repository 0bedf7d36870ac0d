using System.Diagnostics.CodeAnalysis;

namespace Quorate.Raft;

/// <summary>
/// Assertions that are enabled in release builds too: stopping costs availability, but continuing could lose data.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Invariant
{
    /// <summary>Throws when an invariant does not hold.</summary>
    /// <param name="condition">The condition that must be true.</param>
    /// <param name="because">The invariant, stated as a positive sentence.</param>
    /// <exception cref="InvariantViolationException">The condition is false. Never catch this.</exception>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string because)
    {
        if (!condition)
        {
            throw new InvariantViolationException(because);
        }
    }
}

/// <summary>Indicates a bug. The process stops rather than continue with a state that cannot be trusted.</summary>
public sealed class InvariantViolationException(string because) : Exception($"Invariant violated: {because}.");
