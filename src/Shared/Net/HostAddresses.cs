using System.Net;
using System.Net.Sockets;

namespace Shared;

/// <summary>
/// The addresses of one host name. At most one DNS lookup runs at a time, and it outlives the callers that wait for it.
/// The last result is used while DNS is slow or down, but not after DNS has reported that the name does not exist.
/// </summary>
internal sealed class HostAddresses(
    string host, Func<string, CancellationToken, Task<IPAddress[]>> resolve, TimeProvider time)
{
    // A resolver usually waits 5 s for each of up to three name servers, and does so again for each search domain.
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(40);

    // How long a lookup may delay a connection if earlier addresses are known.
    private static readonly TimeSpan RefreshWait = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private Task<Exception?>? _lookup;
    private long _lookupStartedAt;
    private volatile IPAddress[] _known = [];
    private volatile IPAddress? _preferred;

    /// <summary>Records the address that accepted a connection, so that it is tried first from now on.</summary>
    public void Prefer(IPAddress address) => _preferred = address;

    /// <summary>Looks the name up, and returns at least one address, in the order in which to try them.</summary>
    /// <exception cref="DialException">No address is known within <paramref name="wait"/>.</exception>
    public async Task<IPAddress[]> GetAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var (lookup, age) = StartOrJoin();
        if (_known.Length > 0)
        {
            wait = age < RefreshWait ? RefreshWait - age : TimeSpan.Zero;
        }

        await ((Task)lookup).WaitAsync(wait, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var isPending = !lookup.IsCompleted;
        if (_known is { Length: > 0 } known)
        {
            return Order(known, _preferred);
        }

        var error = isPending ? null : await lookup.ConfigureAwait(false);
        var outcome = isPending || error is OperationCanceledException ? "timed out"
            : error is null ? "returned no addresses"
            : $"failed: {error.Message}";
        throw new DialException($"DNS lookup of {host} {outcome}", error) { IsLookupPending = isPending };
    }

    // RFC 8305, section 4: alternate between IPv6 and IPv4, because a broken route affects a whole family.
    private static IPAddress[] Order(IPAddress[] addresses, IPAddress? preferred) =>
    [
        .. addresses.Distinct().OrderBy(address => !address.Equals(preferred))
            .GroupBy(static address => address.AddressFamily).SelectMany(static family => family.Index())
            .OrderBy(static entry => entry.Index).Select(static entry => entry.Item),
    ];

    private (Task<Exception?> Lookup, TimeSpan Age) StartOrJoin()
    {
        lock (_gate)
        {
            if (_lookup is not { IsCompleted: false })
            {
                _lookupStartedAt = time.GetTimestamp();

                // The caller may be on an I/O thread, where the resolver must not run.
                _lookup = Task.Run(LookUpAsync);
            }

            return (_lookup, time.GetElapsedTime(_lookupStartedAt));
        }
    }

    // Returns the error instead of throwing it, because every caller may have stopped waiting.
    private async Task<Exception?> LookUpAsync()
    {
        using var limit = new CancellationTokenSource(LookupTimeout, time);
        try
        {
            _known = await resolve(host, limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception error)
        {
            // The addresses of a deleted name may already belong to another service.
            if (error is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData })
            {
                _known = [];
            }

            return error;
        }
    }
}
