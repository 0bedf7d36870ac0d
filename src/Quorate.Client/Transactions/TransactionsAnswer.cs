namespace Quorate.Client;

/// <summary>What a member knows of transactions.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="Limits">What it allows them.</param>
/// <param name="Claims">The pins and reservations; of other open transactions a cluster knows nothing.</param>
/// <param name="LastLinearizable">When a linearizable one last got through there; null if none has.</param>
public sealed record TransactionsAnswer(
    AnswerHeader Header,
    TransactionLimits Limits,
    IReadOnlyList<TransactionClaim> Claims,
    DateTimeOffset? LastLinearizable) : Answer(Header);
