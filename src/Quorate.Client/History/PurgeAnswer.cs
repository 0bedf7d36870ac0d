namespace Quorate.Client;

/// <summary>The result of purging history.</summary>
/// <param name="Header">The response header.</param>
/// <param name="CompactRevision">The revision below which etcd's API now reports all history as compacted.</param>
public sealed record PurgeAnswer(AnswerHeader Header, long CompactRevision) : Answer(Header)
{
    /// <summary>Gets the number of keys that matched, including deleted keys that still had history.</summary>
    public long Matched { get; init; }
}
