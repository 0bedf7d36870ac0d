namespace Quorate.Client;

/// <summary>Shows who changed keys and when, reads and restores earlier versions, and copies or moves keys.</summary>
/// <remarks>
/// <para>
/// These calls also see the history that a policy keeps across compactions. Failures throw
/// <see cref="QuorateException"/>: with <see cref="QuorateErrorReason.Compacted"/> for a point that is no longer kept,
/// and with <see cref="QuorateErrorReason.Unsupported"/> against etcd or an older Quorate server.
/// </para>
/// <para>
/// A revert, copy or move writes one revision or nothing, and needs read and write permission on its keys. The client
/// retries it within the call timeout, and it is applied only once. It fails with
/// <see cref="QuorateErrorReason.Conflict"/> if other clients keep changing its keys. One that is too large for a
/// revision needs <see cref="EditOptions.InParts"/>.
/// </para>
/// </remarks>
public interface IHistoryClient
{
    /// <summary>Lists changes, newest first, including those of deleted keys.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="options">The period, author and detail of the changes.</param>
    /// <param name="cancellationToken">A token that cancels the operation, including the enumeration.</param>
    /// <returns>The changes, and how far back they are complete.</returns>
    Task<ChangesAnswer> GetChangesAsync(
        KeyRange keys, ChangesOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads keys as they were at a point.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="at">The point to read at.</param>
    /// <param name="keysOnly">Whether to omit the values.</param>
    /// <param name="cancellationToken">A token that cancels the operation, including the enumeration.</param>
    /// <returns>The keys that existed at that point.</returns>
    Task<GetAtAnswer> GetAtAsync(
        KeyRange keys, HistoryPoint at, bool keysOnly = false, CancellationToken cancellationToken = default);

    /// <summary>Lists the keys whose value or lease differs between two points.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="before">The point to compare from.</param>
    /// <param name="after">The point to compare to. The default is the current revision.</param>
    /// <param name="keysOnly">Whether to omit the values.</param>
    /// <param name="cancellationToken">A token that cancels the operation, including the enumeration.</param>
    /// <returns>The differences.</returns>
    Task<DiffAnswer> DiffAsync(
        KeyRange keys, HistoryPoint before, HistoryPoint after = default, bool keysOnly = false,
        CancellationToken cancellationToken = default);

    /// <summary>Restores keys to their state at a point in history, and deletes those created since then.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="point">The point to return to.</param>
    /// <param name="options">Requests a dry run, or applies the changes that an earlier dry run showed.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The changes, and the keys that were skipped.</returns>
    Task<EditAnswer> RevertAsync(
        KeyRange keys, HistoryPoint point, EditOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Undoes the changes of one revision. Fails with <see cref="QuorateErrorReason.Conflict"/> if one of its keys has
    /// changed again.
    /// </summary>
    /// <param name="revision">The revision to undo.</param>
    /// <param name="keys">Limits the call to these keys. The default is all keys of the revision.</param>
    /// <param name="options">Requests a dry run, or applies the changes that an earlier dry run showed.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The changes, and the keys that were skipped.</returns>
    Task<EditAnswer> RevertRevisionAsync(
        long revision, KeyRange? keys = null, EditOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Copies a key, or all keys with a prefix.</summary>
    /// <param name="source">The key or prefix to copy. At least one key must exist.</param>
    /// <param name="destination">The key or prefix that replaces <paramref name="source"/> in the copies.</param>
    /// <param name="options">Selects a prefix, allows overwriting, and requests or applies a dry run.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The changes.</returns>
    Task<EditAnswer> CopyAsync(
        Bytes source, Bytes destination, CopyOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Copies a key, or all keys with a prefix, and deletes the source in the same revision.</summary>
    /// <inheritdoc cref="CopyAsync"/>
    Task<EditAnswer> MoveAsync(
        Bytes source, Bytes destination, CopyOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Finds the keys that a revert or copy would skip, such as locks, so that your own bulk edit can skip them too.
    /// </summary>
    /// <param name="keys">Up to 20,000 keys to write or delete, each with its lease in the store or the source.</param>
    /// <param name="includeLeased">Whether keys with a lease may be edited.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The keys to skip, in the given order.</returns>
    Task<IReadOnlyList<SkippedKey>> ClassifyAsync(
        IEnumerable<(Bytes Key, LeaseId Lease)> keys, bool includeLeased = false,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot classify keys.");

    /// <summary>
    /// Permanently discards all but the current version of the given keys. Afterwards, etcd's API reports earlier
    /// revisions as compacted, even for keys that were not purged. Requires the root role.
    /// </summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The revision of the compaction.</returns>
    Task<PurgeAnswer> PurgeAsync(KeyRange keys, CancellationToken cancellationToken = default);
}
