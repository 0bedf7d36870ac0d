namespace Quorate.Client;

/// <summary>The keys at a point in history.</summary>
/// <param name="Header">The response header.</param>
/// <param name="KeyValues">The keys, in order. They are read as the sequence is enumerated.</param>
/// <param name="Revision">The revision that corresponds to the requested point in history.</param>
public sealed record GetAtAnswer(AnswerHeader Header, IAsyncEnumerable<KeyValue> KeyValues, long Revision)
    : Answer(Header);
