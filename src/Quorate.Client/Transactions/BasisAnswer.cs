namespace Quorate.Client;

/// <summary>The state that a transaction reads.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="Isolation">The level that served it, which may be stronger than the one asked for.</param>
/// <param name="Revision">The revision that it reads.</param>
public sealed record BasisAnswer(AnswerHeader Header, Isolation Isolation, long Revision) : Answer(Header)
{
    /// <summary>The last log entry that it takes in, if that was not applied yet.</summary>
    internal (ulong Term, ulong Index) Tail { get; init; }

    internal Protocol.V1.Basis ToWire() => new() { Revision = Revision, TailTerm = Tail.Term, TailIndex = Tail.Index };
}
