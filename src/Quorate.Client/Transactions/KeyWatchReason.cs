namespace Quorate.Client;

/// <summary>Why a key watch fired. Whatever the reason: read the key again, and watch it anew.</summary>
public enum KeyWatchReason
{
    /// <summary>The key was written or deleted.</summary>
    Changed,

    /// <summary>It may have changed: the member installed a snapshot, or the history was compacted.</summary>
    HistoryLost,

    /// <summary>It was the oldest of more than <see cref="QuorateClientOptions.KeyWatchesMax"/>.</summary>
    Evicted,

    /// <summary>It has waited for <see cref="QuorateClientOptions.KeyWatchLifetime"/>.</summary>
    Expired,
}
