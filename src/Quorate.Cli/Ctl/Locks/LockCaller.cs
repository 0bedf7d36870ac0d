using Quorate.Cli.Ctl.History;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary>A key in the queue of a lock, and what history has recorded about it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Change">The oldest kept change of the key; null if history is unavailable.</param>
internal sealed record LockCaller(KeyValue Key, KeyChange? Change)
{
    /// <summary>The user or address that wrote the key; null if it is unknown.</summary>
    public string? Author =>
        Change is { AuthorKind: not ChangeAuthorKind.Unknown } ? HistoryReport.AuthorOf(Change) : null;

    /// <summary>Looks up the author. History needs the same permission as reading the key, and etcd has none.</summary>
    public static async Task<LockCaller> FindAsync(
        IQuorateClient client, KeyValue key, CancellationToken cancellationToken)
    {
        // A leader that has proclaimed a new value may have lost its first version to a compaction.
        var change = await ReadChangeAsync(key.CreateRevision);
        if (change is null && key.ModRevision != key.CreateRevision)
        {
            change = await ReadChangeAsync(key.ModRevision);
        }

        return new(key, change);

        async Task<KeyChange?> ReadChangeAsync(long revision)
        {
            var point = HistoryPoint.AtRevision(revision);
            var options = new ChangesOptions { Since = point, Until = point, KeysOnly = true };
            try
            {
                var history = await client.History.GetChangesAsync(key.Key, options, cancellationToken);
                return await history.Changes.FirstOrDefaultAsync(cancellationToken);
            }
            catch (QuorateException error) when (error.Reason is QuorateErrorReason.Unsupported
                or QuorateErrorReason.PermissionDenied or QuorateErrorReason.Compacted)
            {
                return null;
            }
        }
    }

    /// <summary>Reads the oldest key under a lock's name, which is its holder; null if it cannot be read.</summary>
    public static async Task<LockCaller?> FindOldestAsync(
        IQuorateClient client, Bytes name, CancellationToken cancellationToken)
    {
        KeyValue? oldest = null;
        try
        {
            oldest = (await client.Election.GetLeaderAsync(name, cancellationToken)).Leader;
            return oldest is null ? null : await FindAsync(client, oldest, cancellationToken);
        }
        catch (QuorateException)
        {
            // The lock was seen to be taken, whether or not its holder can be read now.
            return oldest is null ? null : new(oldest, Change: null);
        }
    }

    /// <summary>The time since the caller asked for the lock; null if it is unknown.</summary>
    public string? AgeAt(DateTimeOffset now) => Change?.Time is { } time ? SpanText.Rounded(now - time) : null;

    /// <summary>The text to append to "another client" in a message; empty if the author is unknown.</summary>
    public string DescribeAt(DateTimeOffset now) => Author is null ? "" : $" ({Author}, {AgeAt(now)} ago)";
}
