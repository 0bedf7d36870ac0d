using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The Raft state that is still known for certain after a member has lost its log, or the snapshot that the log starts
/// from; see docs/raft/lost-log.md.
/// </summary>
/// <param name="HardState">The newest term and vote that the member ever relied on.</param>
/// <param name="LastHeld">An upper bound, by term and index, on the entries that the member acknowledged.</param>
/// <param name="Config">The last configuration that can still be read, or null.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogRemains(HardState HardState, EntryId LastHeld, ConfigEntry? Config);
