namespace Quorate.Client;

/// <summary>The conflicts that a member has seen since it started.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="Commits">How many transactions were applied.</param>
/// <param name="Conflicts">How many lost.</param>
/// <param name="Prefixes">Conflicts by key prefix, the most first; the empty prefix stands for all others.</param>
/// <param name="Recent">The last ones, the newest first.</param>
public sealed record ConflictsAnswer(
    AnswerHeader Header,
    long Commits,
    long Conflicts,
    IReadOnlyList<(Bytes Prefix, long Conflicts)> Prefixes,
    IReadOnlyList<TransactionConflict> Recent) : Answer(Header);
