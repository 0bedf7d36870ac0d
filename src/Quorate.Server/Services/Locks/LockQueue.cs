using System.Globalization;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Adds the key of a Lock or Campaign call to its queue, and removes it if the call is abandoned.</summary>
/// <param name="kv">The store.</param>
/// <param name="timeout">The timeout of one cleanup attempt.</param>
/// <param name="time">The clock.</param>
/// <param name="supervisor">Reports a cleanup that throws.</param>
/// <param name="stopping">Signals that the node is shutting down.</param>
internal sealed class LockQueue(
    KvCalls kv, TimeSpan timeout, TimeProvider time, Supervisor supervisor, CancellationToken stopping)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // The create revisions of the lock keys that this member recently granted. Locking such a key again writes nothing,
    // so the store's revision stays unchanged, as in etcd.
    // Any other existing key must be rewritten when a call reuses it. Otherwise the cleanup of an earlier, abandoned
    // call could find the key unmodified and delete it. A granted key is already safe from that cleanup.
    private readonly long[] _granted = new long[1024];

    /// <summary>
    /// Joins a lock's queue by creating the key for this lease, or by taking that key over from an earlier call. If
    /// <paramref name="value"/> is null, an existing key keeps its value.
    /// </summary>
    public async ValueTask<Outcome<LockTicket>> EnqueueAsync(
        ReadOnlyMemory<byte> name, long lease, ReadOnlyMemory<byte>? value, CallOptions options)
    {
        var suffix = Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture));
        byte[] key = [.. LockTicket.QueueOf(name).Key.Span, .. suffix];
        while (true)
        {
            // This transaction puts the key if it is missing, and otherwise reads it.
            var enqueued = await kv.WriteAsync(LockTicket.Enqueue(key, value ?? default, lease), options);
            if (!enqueued.TryGet(out var result, out var error))
            {
                return error;
            }

            if (result.Txn!.Responses[0] is not RangeOperationResult { Range.Kvs: [var existing] })
            {
                // The key did not exist, so this write created it.
                return new LockTicket(name, key, result.Revision.Value, result.Revision.Value);
            }

            var created = existing.CreateRevision.Value;
            var isAlreadyGranted = Volatile.Read(ref GrantedSlotOf(created)) == created;
            if (isAlreadyGranted && (value is not { } wanted || existing.Value.Span.SequenceEqual(wanted.Span)))
            {
                // An earlier call holds the lock with this key and value, so there is nothing to write.
                return new LockTicket(name, key, created, Written: 0);
            }

            // Stop if the client has cancelled this call. The client may already have sent a retry that uses the same
            // lock key, and the write below would take the key away from that retry.
            options.CallerGone.ThrowIfCancellationRequested();

            // Rewrite the key, or the cleanup of an earlier, abandoned call could find it unmodified and delete it.
            var rewritten = await kv.WriteAsync(LockTicket.TakeOver(key, created, value, lease), options);
            if (!rewritten.TryGet(out var takeover, out var takeoverFailure))
            {
                return takeoverFailure;
            }

            // The takeover fails if the key was deleted meanwhile. The loop then joins the queue again.
            if (takeover.Txn!.Succeeded)
            {
                return new LockTicket(name, key, created, takeover.Revision.Value);
            }
        }
    }

    /// <summary>
    /// Records that the call holds the lock. Do not pass its ticket to <c>AbandonAsync</c> afterwards.
    /// </summary>
    public void Grant(LockTicket ticket) => Volatile.Write(ref GrantedSlotOf(ticket.Created), ticket.Created);

    /// <summary>
    /// Removes an abandoned call's key from the lock's queue. Retries until the cluster is available or this node
    /// stops.
    /// </summary>
    /// <remarks>The delete runs with the node's permissions, because the caller may have lost its own.</remarks>
    public Task AbandonAsync(LockTicket ticket) =>
        supervisor.TryRunAsync("lock cleanup", () => RemoveKeyAsync(ticket), stopping);

    private async Task RemoveKeyAsync(LockTicket ticket)
    {
        while (true)
        {
            var options = new CallOptions(Deadline.After(time, timeout), Caller.Node) { Wait = timeout };
            var error = (await kv.WriteAsync(ticket.Abandon(), options)).Rejected;

            // The delete is conditional, so it is safe to repeat after a timeout. A node outside a cluster gives up.
            var shouldRetry =
                error is { Retryable: true, Code: not FailureCode.Unconfigured } or { Code: FailureCode.Timeout };
            if (!shouldRetry || stopping.IsCancellationRequested)
            {
                return;
            }

            await Task.Delay(RetryDelay, time, CancellationToken.None);
        }
    }

    private ref long GrantedSlotOf(long created) => ref _granted[created % _granted.Length];
}
