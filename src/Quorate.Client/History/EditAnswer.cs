namespace Quorate.Client;

/// <summary>The result of a revert, copy or move, or of its dry run.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Revision">The new revision; 0 for a dry run, or if there was nothing to change.</param>
/// <param name="Differences">The changes, in key order.</param>
/// <param name="Skipped">The versions that are not restored because their lease is gone. Values are omitted.</param>
/// <param name="Preview">A dry run's token. Pass it as <see cref="EditOptions.Preview"/> to apply the changes.</param>
public sealed record EditAnswer(
    AnswerHeader Header, long Revision, IReadOnlyList<KeyDifference> Differences, IReadOnlyList<KeyValue> Skipped,
    Bytes Preview) : Answer(Header);
