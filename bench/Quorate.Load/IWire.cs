namespace Quorate.Load;

/// <summary>
/// Encodes requests and decodes responses for one connection. It tracks the requests in flight and does no I/O.
/// </summary>
internal interface IWire
{
    /// <summary>The number of requests that await a response.</summary>
    int InFlight { get; }

    /// <summary>Whether the server can accept another request now.</summary>
    bool HasRoom { get; }

    /// <summary>The bytes to send.</summary>
    ReadOnlyMemory<byte> Written { get; }

    /// <summary>Empties the output buffer after it was sent.</summary>
    void Clear();

    /// <summary>Encodes a request and records its stopwatch timestamp.</summary>
    void Write(Operation operation, long now);

    /// <summary>
    /// Parses the first frame or response in the buffer, or returns false if it is incomplete. If it completes no
    /// request, the kind is <see cref="AnswerKind.None"/>.
    /// </summary>
    bool TryRead(ReadOnlySpan<byte> received, out int consumed, out Answer answer);
}

/// <summary>How a request ended.</summary>
internal enum AnswerKind : byte
{
    /// <summary>The frame that was parsed did not complete a request.</summary>
    None,

    Done,

    /// <summary>The request succeeded, but its target does not exist.</summary>
    Missing,

    /// <summary>Done, but the transaction's comparison failed.</summary>
    Conflict,

    /// <summary>The request definitely had no effect.</summary>
    Refused,

    /// <summary>The request may or may not have taken effect.</summary>
    Unknown,
}

/// <summary>The result of one request.</summary>
/// <param name="Kind">How it ended.</param>
/// <param name="Of">The kind of operation.</param>
/// <param name="SentAt">The stopwatch timestamp at which it was sent.</param>
/// <param name="Code">The error code, if it failed.</param>
internal readonly record struct Answer(AnswerKind Kind, OperationKind Of, long SentAt, string Code = "")
{
    /// <summary>The key of the request.</summary>
    public long Key { get; init; }

    /// <summary>The key's mod revision after a get or a transaction; 0 if it is not known.</summary>
    public int Revision { get; init; }
}
