using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The immutable state that a transaction reads.</summary>
/// <param name="Revision">Its revision.</param>
/// <param name="Tail">
/// If the state includes log entries that are not applied yet, the last of them; otherwise an id with index 0.
/// </param>
internal readonly record struct Basis(Revision Revision, AppliedId Tail = default);
