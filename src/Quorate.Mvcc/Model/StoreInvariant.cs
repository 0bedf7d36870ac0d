using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// Assertions that are enabled in release builds too: stopping costs availability, but continuing could lose data.
/// </summary>
internal static class StoreInvariant
{
    /// <summary>
    /// Throws if an invariant of the store is violated. <paramref name="because"/> says what is wrong, and must
    /// not contain a key, value or credential.
    /// </summary>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string because)
    {
        if (!condition)
        {
            throw new StoreInvariantException(because);
        }
    }

    /// <summary>Throws when an invariant does not hold, and only then formats the message.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Holds(
        [DoesNotReturnIf(false)] bool condition,
        [InterpolatedStringHandlerArgument(nameof(condition))] InvariantMessage because)
    {
        if (!condition)
        {
            throw new StoreInvariantException(because.ToString());
        }
    }
}

/// <summary>Indicates a bug. The process stops rather than continue with a state that cannot be trusted.</summary>
public sealed class StoreInvariantException(string because) : Exception($"Store invariant violated: {because}.");
