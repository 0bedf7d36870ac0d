using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The immutable state that a transaction reads.</summary>
/// <param name="Revision">Its revision.</param>
/// <param name="Tail">The last log entry that it includes, if that is not applied yet; otherwise index 0.</param>
internal readonly record struct Basis(Revision Revision, AppliedId Tail = default);
