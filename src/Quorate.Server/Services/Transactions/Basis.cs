using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The immutable state that a transaction reads.</summary>
/// <param name="Revision">The revision of that state.</param>
/// <param name="Tail">
/// The last log entry in that state, if the transaction also sees entries that are not applied yet. Otherwise its index
/// is 0.
/// </param>
internal readonly record struct Basis(Revision Revision, AppliedId Tail = default);
