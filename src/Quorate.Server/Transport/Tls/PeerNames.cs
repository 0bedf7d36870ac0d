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
    // Longer than the 5 s that a resolver waits for a dead name server, and shorter than the handshake's timeout.
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(8);

    // How long the forward lookups may take before the reverse lookups start as well.
    private static readonly TimeSpan ReverseDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The instance that uses the system's resolver, which also reads the hosts file. For reverse lookups it queries
    /// the name servers directly as well, because the resolver returns only one PTR record. A Kubernetes pod has one
    /// such record for each of its services.
    /// </summary>
    public static PeerNames OfSystem { get; } = new(
        NameLookups.Dialer.ResolveAsync, NameLookups.ReverseAsync,
        static (address, token) => QueryAsync([.. NameServer.ResolveNameServersNative()], address, token));

    /// <summary>Returns the names in all PTR records of an address.</summary>
    public static async Task<string[]> QueryAsync(
        NameServer[] servers, IPAddress address, CancellationToken cancellationToken)
    {
        if (servers.Length == 0)
        {
            return [];
        }

        var question = new DnsQuestion(address.GetArpaName(), QueryType.PTR);
        var response = await NameLookups.QueryAsync(servers, question, cancellationToken);
        return [.. response.Answers.PtrRecords().Select(static record => record.PtrDomainName.Value)];
    }

    /// <summary>Whether the address belongs to one of the names, which may be wildcards.</summary>
    public async Task<bool> MatchAsync(string[] names, IPAddress address, CancellationToken cancellationToken) =>
        (await CheckAsync(names, address, cancellationToken)).IsMatch;

    /// <summary>Like <see cref="MatchAsync"/>, but also returns the error of a lookup that failed, if any.</summary>
    public async Task<(bool IsMatch, string? Error)> CheckAsync(
        string[] names, IPAddress address, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(LookupTimeout);
        var token = limit.Token;
        var lookups = AnyAsync(names.Where(static name => !name.StartsWith('*')).Select(name => TryAsync(
            $"DNS lookup of {TlsText.Quote(name)}",
            async () => (await resolve(name, token)).Select(PresentedCertificate.Normalize).Contains(address), token)));
        if (await Task.WhenAny(lookups, Task.Delay(ReverseDelay, token)) != lookups
            || (!(await lookups).IsMatch && names.Length > 0))
        {
            lookups = AnyAsync(reverse.Select(lookUp => TryAsync(
                $"reverse DNS lookup of {address}", async () => (await lookUp(address, token)).Any(IsListed), token))
                .Prepend(lookups));
        }

        var result = await lookups;
        await limit.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
        return result;

        bool IsListed(string found) => names.Any(name => Covers(name, found.TrimEnd('.')));
    }

    private static bool Covers(string san, string name) => san.StartsWith("*.", StringComparison.Ordinal)
        ? name.EndsWith(san[1..], StringComparison.OrdinalIgnoreCase)
        : name.Equals(san, StringComparison.OrdinalIgnoreCase);

    private static async Task<(bool IsMatch, string? Error)> AnyAsync(
        IEnumerable<Task<(bool IsMatch, string? Error)>> lookups)
    {
        string? error = null;
        await foreach (var lookup in Task.WhenEach(lookups))
        {
            var result = await lookup;
            if (result.IsMatch)
            {
                return result;
            }

            error ??= result.Error;
        }

        return (false, error);
    }

    private static async Task<(bool IsMatch, string? Error)> TryAsync(
        string step, Func<Task<bool>> matches, CancellationToken cancellationToken)
    {
        try
        {
            return (await matches().WaitAsync(cancellationToken), null);
        }
        catch (Exception fault) when (fault is SocketException or ArgumentException or OperationCanceledException
            or DnsResponseException or IOException or UnauthorizedAccessException)
        {
            return (false, fault.GetBaseException() switch
            {
                SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData } => null,
                OperationCanceledException => $"{step} timed out",
                var cause => $"{step} failed: {TlsText.Quote(cause.Message)}",
            });
        }
    }
}
