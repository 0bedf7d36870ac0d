using System.Net;
using System.Net.Sockets;
using DnsClient;

namespace Quorate.Server;

/// <summary>
/// Matches an IP address with DNS names by etcd's rule: one of the names resolves to the address, or a reverse lookup
/// of the address returns one of the names.
/// </summary>
/// <param name="resolve">Looks up the addresses of a name.</param>
/// <param name="reverse">The ways to look up the names of an address.</param>
internal sealed class PeerNames(
    Func<string, CancellationToken, Task<IPAddress[]>> resolve,
    params Func<IPAddress, CancellationToken, Task<string[]>>[] reverse)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The instance that uses the system's resolver, which also reads the hosts file. For reverse lookups it queries
    /// the name servers directly as well, because the resolver returns only one PTR record. A Kubernetes pod has one
    /// such record for each of its services.
    /// </summary>
    public static PeerNames OfSystem { get; } = new(
        Dns.GetHostAddressesAsync, AskResolverAsync,
        static (address, token) => QueryAsync([.. NameServer.ResolveNameServersNative()], address, token));

    /// <summary>Returns the names in all PTR records of an address.</summary>
    public static async Task<string[]> QueryAsync(
        NameServer[] servers, IPAddress address, CancellationToken cancellationToken)
    {
        if (servers.Length == 0)
        {
            return [];
        }

        var dns = new LookupClient(new LookupClientOptions(servers) { UseCache = false, UseRandomNameServer = false });
        var response = await dns.QueryReverseAsync(address, cancellationToken);
        return [.. response.Answers.PtrRecords().Select(static record => record.PtrDomainName.Value)];
    }

    /// <summary>Whether the address belongs to one of the names, which may be wildcards.</summary>
    public async Task<bool> MatchAsync(string[] names, IPAddress address, CancellationToken cancellationToken) =>
        names.Length > 0
        && (await AnyAsync(
                names.Where(static name => !name.StartsWith('*')),
                async (name, token) =>
                    (await resolve(name, token)).Select(PresentedCertificate.Normalize).Contains(address),
                cancellationToken)
            || await AnyAsync(
                reverse,
                async (lookUp, token) =>
                    (await lookUp(address, token)).Any(found => names.Any(name => Covers(name, found.TrimEnd('.')))),
                cancellationToken));

    private static async Task<string[]> AskResolverAsync(IPAddress address, CancellationToken cancellationToken)
    {
        var entry = await Dns.GetHostEntryAsync(address.ToString(), cancellationToken);
        return [entry.HostName, .. entry.Aliases];
    }

    private static bool Covers(string san, string name) => san.StartsWith("*.", StringComparison.Ordinal)
        ? name.EndsWith(san[1..], StringComparison.OrdinalIgnoreCase)
        : name.Equals(san, StringComparison.OrdinalIgnoreCase);

    // Runs the lookups in parallel. One that fails or times out does not match.
    private static async Task<bool> AnyAsync<T>(
        IEnumerable<T> items, Func<T, CancellationToken, Task<bool>> matches, CancellationToken cancellationToken)
    {
        await foreach (var lookup in Task.WhenEach(items.Select(TryAsync)))
        {
            if (await lookup)
            {
                return true;
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        return false;

        async Task<bool> TryAsync(T item)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(LookupTimeout);
            try
            {
                return await matches(item, limit.Token).WaitAsync(limit.Token);
            }
            catch (Exception fault) when (fault is SocketException or ArgumentException or OperationCanceledException
                or DnsResponseException or IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }
}
