namespace Quorate.Client;

/// <summary>A snapshot file that has arrived whole.</summary>
/// <param name="Bytes">Its length.</param>
/// <param name="StorageVersion">The member's storage version; empty from etcd before 3.6.</param>
public sealed record SavedSnapshot(long Bytes, string StorageVersion);
