namespace Quorate.Client;

/// <summary>A transaction was committed.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="Revision">That of its writes; without writes the one it read; 0 if it did nothing at all.</param>
public sealed record CommitAnswer(AnswerHeader Header, long Revision) : Answer(Header)
{
    /// <summary>How many keys it deleted, without those that it wrote again.</summary>
    public long Deleted { get; init; }

    /// <summary>Whether an earlier sending, whose answer was lost, had applied it already.</summary>
    public bool IsReplayed { get; init; }

    /// <summary>How many tries <see cref="ITransactionClient.RunAsync"/> took.</summary>
    public int Tries { get; init; } = 1;
}
