namespace Quorate.Raft;

/// <summary>Describes a snapshot, which covers all entries up to and including <paramref name="Last"/>.</summary>
/// <param name="Last">Term and index of the last entry it includes.</param>
/// <param name="ConfigIndex">The log index of the configuration in effect at <paramref name="Last"/>.</param>
/// <param name="Config">That configuration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SnapshotMetadata(EntryId Last, LogIndex ConfigIndex, ClusterConfig Config)
{
    /// <summary>For example, <c>snapshot 40@3 voters={n1,n2,n3}</c>.</summary>
    public override string ToString() => $"snapshot {Last} {Config}";
}
