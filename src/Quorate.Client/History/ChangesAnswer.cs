namespace Quorate.Client;

/// <summary>The history of a key or a range.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Changes">The changes, newest first. They are read as the sequence is enumerated.</param>
/// <param name="OldestRevision">The revision after which the history is complete.</param>
public sealed record ChangesAnswer(AnswerHeader Header, IAsyncEnumerable<KeyChange> Changes, long OldestRevision)
    : Answer(Header)
{
    /// <summary>
    /// Gets the revision after which the history is complete. The value increases if a compaction happens while the
    /// changes are being enumerated.
    /// </summary>
    public long OldestRevision { get; internal set; } = OldestRevision;

    /// <summary>
    /// Gets the earliest time to which the keys could be restored when the history was first read; null if unknown.
    /// </summary>
    public DateTimeOffset? OldestTime { get; init; }
}
