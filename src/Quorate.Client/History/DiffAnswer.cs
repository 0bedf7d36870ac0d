namespace Quorate.Client;

/// <summary>The differences between two points in history.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Differences">The differences, in key order. They are read as the sequence is enumerated.</param>
/// <param name="FromRevision">The revision that the first point selected.</param>
/// <param name="ToRevision">The revision that the second point selected.</param>
public sealed record DiffAnswer(
    AnswerHeader Header, IAsyncEnumerable<KeyDifference> Differences, long FromRevision, long ToRevision)
    : Answer(Header);
