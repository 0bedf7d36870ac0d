using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Quorate.Raft;

/// <summary>
/// Assertions that are enabled in release builds too: stopping costs availability, but continuing could lose data.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Invariant
{
    /// <summary>Throws when an invariant does not hold.</summary>
    /// <param name="condition">The condition that must be true.</param>
    /// <param name="because">What is wrong if it is false. It must not contain a key, value or credential.</param>
    /// <exception cref="InvariantViolationException">The condition is false. Never catch this.</exception>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string because)
    {
        if (!condition)
        {
            throw new InvariantViolationException(because);
        }
    }

    /// <summary>Throws when an invariant does not hold, and only then formats the message.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void Holds(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] InvariantMessage because)
    {
        if (!condition)
        {
            throw new InvariantViolationException(because.ToString());
        }
    }
}

/// <summary>Indicates a bug. The process stops rather than continue with a state that cannot be trusted.</summary>
public sealed class InvariantViolationException(string because) : Exception($"Invariant violated: {because}.");
