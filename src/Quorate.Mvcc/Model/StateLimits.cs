namespace Quorate.Mvcc;

/// <summary>
/// The limits that the state machine enforces when it applies commands. They change only through the Raft log, so they
/// are equal on all nodes.
/// </summary>
/// <param name="PublishersMax">The maximum number of members whose name and client URLs are stored.</param>
internal readonly record struct StateLimits(uint PublishersMax)
{
    public const int DefaultPublishersMax = 1024;

    /// <summary>The limits of a new store.</summary>
    public static StateLimits Default { get; } = new(PublishersMax: DefaultPublishersMax);
}
