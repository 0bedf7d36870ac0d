using System.Diagnostics.CodeAnalysis;

namespace Quorate.Mvcc;

/// <summary>
/// Assertions that are enabled in release builds too: stopping costs availability, but continuing could lose data.
/// </summary>
internal static class StoreInvariant
{
    /// <summary>
    /// Throws if an invariant of the store is violated. <paramref name="because"/> states the invariant.
    /// </summary>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string because)
    {
        if (!condition)
        {
            throw new StoreInvariantException(because);
        }
    }
}

/// <summary>Indicates a bug. The process stops rather than continue with a state that cannot be trusted.</summary>
public sealed class StoreInvariantException(string because) : Exception($"Store invariant violated: {because}.");
