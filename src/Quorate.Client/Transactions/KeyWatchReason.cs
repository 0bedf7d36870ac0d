namespace Quorate.Client;

/// <summary>Specifies why a key watch completed. In every case, read the key again and start a new watch.</summary>
public enum KeyWatchReason
{
    /// <summary>The key was written or deleted.</summary>
    Changed,

    /// <summary>The key may have changed: the member installed a snapshot, or the history was compacted.</summary>
    HistoryLost,

    /// <summary>
    /// This watch was the oldest when the client exceeded <see cref="QuorateClientOptions.MaxKeyWatches"/>.
    /// </summary>
    Evicted,

    /// <summary>The watch reached <see cref="QuorateClientOptions.KeyWatchLifetime"/>.</summary>
    Expired,
}
