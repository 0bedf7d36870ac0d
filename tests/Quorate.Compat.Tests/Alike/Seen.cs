using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>The observed state of the store, which generated requests refer to.</summary>
internal sealed class Seen
{
    /// <summary>The newest revision.</summary>
    public long Revision { get; set; }

    /// <summary>The oldest revision that can be read.</summary>
    public long Compacted { get; set; }

    /// <summary>Whether a call waits for a lock or for leadership.</summary>
    public bool SomebodyWaits { get; set; }

    /// <summary>The ids of the active watchers, excluding the one that watches all keys.</summary>
    public List<long> Watchers { get; } = [];

    /// <summary>The election winners, newest last.</summary>
    public List<LeaderKey> Leaders { get; } = [];
}
