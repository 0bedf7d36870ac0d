namespace Quorate.Client;

/// <summary>The result of a revert, copy or move, or of its dry run.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Revision">The new revision; 0 for a dry run, or if there was nothing to change.</param>
/// <param name="Differences">The changes, in key order.</param>
/// <param name="Skipped">The skipped keys, without values. <see cref="SkippedKeys"/> has the reasons.</param>
/// <param name="Preview">A dry run's token. Pass it as <see cref="EditOptions.Preview"/> to apply the changes.</param>
public sealed record EditAnswer(
    AnswerHeader Header, long Revision, IReadOnlyList<KeyDifference> Differences, IReadOnlyList<KeyValue> Skipped,
    Bytes Preview) : Answer(Header)
{
    /// <summary>Gets the skipped keys with their reasons. Only the first few thousand are listed.</summary>
    public IReadOnlyList<SkippedKey> SkippedKeys { get; init; } = [];

    /// <summary>Gets the number of skipped keys, including those that are not listed.</summary>
    public long SkippedCount { get; init; }

    /// <summary>Gets messages to show before applying the edit, such as that it undoes only half of a move.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Gets the revision that the edit returns to, undoes or copies from, or 0 if it is unknown.</summary>
    public long ResolvedRevision { get; init; }

    /// <summary>Gets the time of <see cref="ResolvedRevision"/>, if it is known.</summary>
    public DateTimeOffset? ResolvedTime { get; init; }

    /// <summary>Gets the <see cref="EditOptions.Cursor"/> of the next part. It is empty if no part follows.</summary>
    public Bytes Cursor { get; init; }
}
