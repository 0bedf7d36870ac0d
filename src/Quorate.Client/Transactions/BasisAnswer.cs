namespace Quorate.Client;

/// <summary>Describes the snapshot that a transaction reads from.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Isolation">The isolation level in effect, which may be stronger than the one requested.</param>
/// <param name="Revision">The revision that the transaction reads.</param>
public sealed record BasisAnswer(AnswerHeader Header, Isolation Isolation, long Revision) : Answer(Header)
{
    /// <summary>
    /// The last log entry that the transaction's reads can see. Set only if the responding member had not yet applied
    /// it.
    /// </summary>
    internal (ulong Term, ulong Index) Tail { get; init; }

    internal Protocol.V1.Basis ToWire() => new() { Revision = Revision, TailTerm = Tail.Term, TailIndex = Tail.Index };
}
