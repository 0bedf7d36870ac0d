using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>
/// The queue of one lock. Maps the DistributedLock library's lock names and timeouts to the Quorate client.
/// </summary>
internal sealed class LockQueue
{
    private readonly Candidates _candidates;
    private readonly ILeaseClient _leases;
    private readonly string _name;
    private readonly Bytes _storedName;
    private readonly HoldOptions _options;

    /// <summary>
    /// Creates the queue for a lock. In the store, the lock is named <c>{options.Prefix}{kind}{name}</c>.
    /// </summary>
    public LockQueue(string kind, string name, IQuorateClient client, QuorateDistributedLockOptions? options)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(client);
        options ??= new QuorateDistributedLockOptions();
        (_candidates, _leases, _name) = (Candidates.Of(client), client.Lease, name);
        _options = new HoldOptions { TimeToLive = options.LeaseDuration };
        _storedName = $"{options.Prefix}{kind}{Encode(name)}";
    }

    /// <summary>Acquires the lock, or returns null at the timeout.</summary>
    public async Task<T?> TryAcquireAsync<T>(
        LockMode mode, Func<Hold, T> createHandle, WaitLimit limit, CancellationToken cancellationToken)
        where T : class
    {
        using var timeout = limit.Start(cancellationToken);
        using var firstAttempt = limit.StartFirstAttempt(_leases, cancellationToken);
        var hasQueued = false;
        do
        {
            try
            {
                var hold = await _candidates.JoinAsync(
                    new LockTarget(_storedName, mode), _options, limit.Waits,
                    hasQueued ? timeout.Token : firstAttempt.Token).ConfigureAwait(false);
                hasQueued = true;
                return hold is null ? null : createHandle(
                    await _candidates.WaitForTurnAsync(hold, onWaiting: null, timeout.Token).ConfigureAwait(false));
            }
            catch (OperationCanceledException)
                when (timeout.IsCancellationRequested || firstAttempt.IsCancellationRequested)
            {
                break;
            }
            catch (QuorateException error) when (hasQueued && (Outage.IsTransient(error)
                || error.Reason is QuorateErrorReason.NotHeld or QuorateErrorReason.LeaseNotFound))
            {
                // The caller has lost its place in the lock queue. After a delay it queues again with a new lease.
                await Outage.IgnoreErrorsAsync(Task.Delay(Outage.RetryDelay, timeout.Token)).ConfigureAwait(false);
            }
        }
        while (!timeout.IsCancellationRequested);

        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>Acquires the lock, or throws <see cref="TimeoutException"/> at the timeout.</summary>
    public async Task<T> AcquireAsync<T>(
        LockMode mode, Func<Hold, T> createHandle, WaitLimit limit, CancellationToken cancellationToken)
        where T : class =>
        await TryAcquireAsync(mode, createHandle, limit, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"Timed out waiting to acquire '{_name}'.");

    // Replaces the name with a hash if it contains unpaired surrogates. UTF-8 encodes all of those as the same bytes,
    // so different names would otherwise share a lock.
    private static string Encode(string name) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name)) == name
        ? name
        : "sha256-" + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));
}
