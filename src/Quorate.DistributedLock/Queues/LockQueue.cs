using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Quorate.Client;
using Quorate.Extensions;

namespace Quorate.DistributedLock;

/// <summary>The first-come, first-served queue behind a lock, a semaphore or a reader-writer lock.</summary>
internal sealed class LockQueue
{
    private const int AttemptsMax = 3;

    private readonly IQuorateClient _client;
    private readonly string _name;
    private readonly string _prefix;
    private readonly TimeSpan _leaseDuration;

    /// <summary>Creates the queue under the options' prefix, the kind's prefix and the name.</summary>
    public LockQueue(string kind, string name, IQuorateClient client, QuorateDistributedLockOptions? options)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(client);
        options ??= new QuorateDistributedLockOptions();
        (_client, _name, _leaseDuration) = (client, name, options.LeaseDuration);
        _prefix = $"{options.Prefix}{kind}{Encode(name)}/";
    }

    /// <summary>Acquires the lock, or returns null at the timeout.</summary>
    public async Task<T?> TryAcquireAsync<T>(
        LockMode mode, Func<IQuorateClient, Ticket, T> createHandle, WaitLimit limit,
        CancellationToken cancellationToken)
        where T : class
    {
        using var timeout = limit.Start(cancellationToken);
        var (hasQueued, leasesLost) = (false, 0);
        do
        {
            Ticket? ticket = null;
            try
            {
                // The timeout limits the wait for other holders. It does not cut short the first attempt.
                var token = hasQueued ? timeout.Token : cancellationToken;
                ticket = new Ticket(_client, _prefix, mode, await KeepLeaseAsync(token).ConfigureAwait(false));
                if (!await ticket.EnqueueAsync(token).ConfigureAwait(false))
                {
                    hasQueued = true;
                    timeout.Token.ThrowIfCancellationRequested();
                    await ticket.WaitAsync(mode, timeout.Token).ConfigureAwait(false);
                }

                (var handle, ticket) = (createHandle(_client, ticket), null);
                return handle;
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                break;
            }
            catch (QuorateException error) when (
                error.Reason is QuorateErrorReason.NotHeld or QuorateErrorReason.LeaseNotFound
                    ? hasQueued || ++leasesLost < AttemptsMax
                    : hasQueued && Retry.IsTransient(error))
            {
                // The lease did not survive an outage. The caller joins the end of the queue with a new one.
                await Task.Delay(Retry.Delay, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                await (ticket?.ReleaseAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            }
        }
        while (!hasQueued || !timeout.IsCancellationRequested);

        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    /// <summary>Acquires the lock, or throws <see cref="TimeoutException"/> at the timeout.</summary>
    public async Task<T> AcquireAsync<T>(
        LockMode mode, Func<IQuorateClient, Ticket, T> createHandle, WaitLimit limit,
        CancellationToken cancellationToken)
        where T : class =>
        await TryAcquireAsync(mode, createHandle, limit, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"Timed out waiting to acquire '{_name}'.");

    // UTF-8 would give all unpaired surrogates the same bytes, and so make different names one lock.
    private static string Encode(string name) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name)) == name
        ? name
        : "sha256-" + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));

    // A canceled grant could leave a lease that nobody knows about, so it completes and is then revoked.
    private async Task<IKeptLease> KeepLeaseAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var granting = _client.Lease.KeepNewAsync(_leaseDuration, CancellationToken.None);
        try
        {
            return await granting.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = RevokeAsync();
            throw;
        }

        async Task RevokeAsync()
        {
            await ((Task)granting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (granting.IsCompletedSuccessfully)
            {
                await granting.Result.DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
