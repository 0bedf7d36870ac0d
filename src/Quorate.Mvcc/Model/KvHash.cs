namespace Quorate.Mvcc;

/// <summary>
/// etcd's hash of all key versions up to a revision. It is equal on members with the same current, compact and hashed
/// revisions, and on an etcd that has received the same writes.
/// </summary>
/// <param name="Hash">The CRC32C.</param>
/// <param name="CompactRevision">The compact revision, below which history is excluded; -1 for none.</param>
/// <param name="Revision">The last revision included.</param>
public readonly record struct KvHash(uint Hash, Revision CompactRevision, Revision Revision);
