namespace Quorate.DistributedLock;

/// <summary>Options for locks, semaphores and reader-writer locks.</summary>
public sealed class QuorateDistributedLockOptions
{
    /// <summary>
    /// Gets or sets how long a lock remains held after its holder crashes or loses contact. <c>HandleLostToken</c> is
    /// canceled after 90% of this time without a renewal.
    /// </summary>
    /// <value>From 1 second to 1 day; the default is 30 seconds. The server may raise it to its minimum.</value>
    public TimeSpan LeaseDuration
    {
        get;
        set => field = value.TotalSeconds is >= 1 and <= 86_400
            ? value
            : throw new ArgumentOutOfRangeException(
                nameof(value), value, "LeaseDuration must be between 1 second and 1 day.");
    } = TimeSpan.FromSeconds(30);

    /// <summary>Gets or sets the text that is prepended to all keys, such as <c>locks/</c>.</summary>
    /// <value>The default is empty, so that a lock has the same name for other clients.</value>
    public string Prefix { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); } = "";

    /// <summary>
    /// Gets or sets the service key of the client that <c>AddQuorateDistributedLock</c> uses, or null for the default.
    /// </summary>
    public object? ClientKey { get; set; }
}
