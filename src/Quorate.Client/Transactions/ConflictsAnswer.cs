using System.Text.Json.Serialization;

namespace Quorate.Client;

/// <summary>Statistics about the conflicts that a member has seen since it started.</summary>
/// <param name="Header">The response header.</param>
/// <param name="Commits">The number of transactions applied.</param>
/// <param name="Conflicts">The number of transactions that failed with a conflict.</param>
/// <param name="Prefixes">Conflict counts by key prefix, highest first. The empty prefix covers all other keys.</param>
/// <param name="Recent">The most recent conflicts, newest first.</param>
public sealed record ConflictsAnswer(
    AnswerHeader Header,
    long Commits,
    long Conflicts,
    [property: JsonConverter(typeof(ConflictCountsJsonConverter))]
    IReadOnlyList<(Bytes Prefix, long Conflicts)> Prefixes,
    IReadOnlyList<TransactionConflict> Recent) : Answer(Header);
