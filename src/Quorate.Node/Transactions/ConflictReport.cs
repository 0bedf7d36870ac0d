using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>The conflicts that a member has seen since it started.</summary>
/// <param name="Commits">How many commits were applied.</param>
/// <param name="Conflicts">How many transactions lost.</param>
/// <param name="Prefixes">The same by prefix, the most frequent first; an empty one stands for all the rest.</param>
/// <param name="Recent">The last ones, the newest first.</param>
public sealed record ConflictReport(
    long Commits,
    long Conflicts,
    IReadOnlyList<KeyValuePair<ReadOnlyMemory<byte>, long>> Prefixes,
    IReadOnlyList<LabelledConflict> Recent);

/// <summary>A conflict, and between whom.</summary>
/// <param name="Conflict">The conflict.</param>
/// <param name="Label">Of the transaction that lost.</param>
/// <param name="WinnerLabel">Of the one that broke its reads; empty if it had none, or is forgotten.</param>
public sealed record LabelledConflict(Conflict Conflict, string Label, string WinnerLabel);
