using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>The conflicts that a member has seen since it started.</summary>
/// <param name="Commits">How many commits were applied.</param>
/// <param name="Conflicts">How many transactions failed with a conflict.</param>
/// <param name="Prefixes">Conflict counts by key prefix, highest first. The empty prefix counts all others.</param>
/// <param name="Recent">The most recent conflicts, newest first.</param>
public sealed record ConflictReport(
    long Commits,
    long Conflicts,
    IReadOnlyList<KeyValuePair<ReadOnlyMemory<byte>, long>> Prefixes,
    IReadOnlyList<LabelledConflict> Recent);

/// <summary>A conflict with the labels of both transactions.</summary>
/// <param name="Conflict">The conflict.</param>
/// <param name="Label">The label of the transaction that failed.</param>
/// <param name="WinnerLabel">
/// The label of the transaction that invalidated its reads; empty if it had none or is no longer known.
/// </param>
public sealed record LabelledConflict(Conflict Conflict, string Label, string WinnerLabel);
