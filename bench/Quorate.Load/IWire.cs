namespace Quorate.Load;

/// <summary>
/// A protocol on one connection: requests become bytes, and bytes become answers. It knows which requests are on their
/// way, and does no I/O of its own.
/// </summary>
internal interface IWire
{
    /// <summary>How many requests wait for an answer.</summary>
    int InFlight { get; }

    /// <summary>Whether the other side takes another request now.</summary>
    bool HasRoom { get; }

    /// <summary>What is to be sent.</summary>
    ReadOnlyMemory<byte> Written { get; }

    /// <summary>What was written has been sent.</summary>
    void Clear();

    /// <summary>Writes a request that is sent at a time of the stopwatch.</summary>
    void Write(Operation operation, long now);

    /// <summary>
    /// Reads one unit from the front of what was received; false if that is not whole yet. Not every unit brings an
    /// answer: then its kind is <see cref="AnswerKind.None"/>.
    /// </summary>
    bool TryRead(ReadOnlySpan<byte> received, out int consumed, out Answer answer);
}

/// <summary>How a request ended.</summary>
internal enum AnswerKind : byte
{
    /// <summary>No request has ended.</summary>
    None,

    Done,

    /// <summary>Done, and what was asked for is not there.</summary>
    Missing,

    /// <summary>Done, but the transaction's comparison failed.</summary>
    Conflict,

    /// <summary>Certainly nothing was done.</summary>
    Refused,

    /// <summary>It may have been done or not.</summary>
    Unknown,
}

/// <summary>What became of one request.</summary>
/// <param name="Kind">How it ended.</param>
/// <param name="Of">What had been asked.</param>
/// <param name="SentAt">When, as the stopwatch has it.</param>
/// <param name="Code">The error, if it is one.</param>
internal readonly record struct Answer(AnswerKind Kind, OperationKind Of, long SentAt, string Code = "")
{
    /// <summary>The key of the request.</summary>
    public long Key { get; init; }

    /// <summary>The key's mod revision after a get or a transaction; 0 if it is not known.</summary>
    public int Revision { get; init; }
}
