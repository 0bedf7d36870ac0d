namespace Quorate.Client;

/// <summary>The transaction limits and activity that a member reports.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Limits">The limits on transactions.</param>
/// <param name="Claims">
/// The transactions that currently protect a revision from compaction or reserve key ranges. The cluster does not track
/// other open transactions.
/// </param>
/// <param name="LastLinearizable">
/// When a linearizable transaction last succeeded on this member, or <see langword="null"/> if none has.
/// </param>
public sealed record TransactionsAnswer(
    AnswerHeader Header,
    TransactionLimits Limits,
    IReadOnlyList<TransactionClaim> Claims,
    DateTimeOffset? LastLinearizable) : Answer(Header);
