namespace Quorate.Mvcc;

/// <summary>One put or delete in the history of a store, as a backup holds it.</summary>
/// <param name="Kv">The version that was written. For a delete, only the key and the revision are set.</param>
/// <param name="SubRevision">Its place among the changes of its revision.</param>
/// <param name="IsDelete">Whether the key was deleted.</param>
public readonly record struct KeyVersion(KeyValue Kv, uint SubRevision, bool IsDelete);
