using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>The position in the store's history at which a read was served.</summary>
/// <param name="Revision">The store's revision at the read.</param>
/// <param name="Index">The log index that had been applied.</param>
/// <param name="Level">The read's consistency level.</param>
/// <param name="AgeMs">For a stale read, the time since the last contact with a leader; null if there was none.</param>
internal readonly record struct ReadPoint(Revision Revision, ulong Index, ReadLevel Level, long? AgeMs)
{
    /// <summary>
    /// For a stale read, the milliseconds since the last contact with a leader. Call this before opening the read view,
    /// so that the age of the data is never understated.
    /// </summary>
    public static long? AgeOf(IHostedMember member, ReadLevel level) =>
        level == ReadLevel.Stale ? member.Status.MsSinceLeader : null;
}
