namespace Quorate.Raft;

/// <summary>A configuration and its place in the log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigEntry(LogIndex Index, ClusterConfig Config);
