using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Client.Calls;

namespace Quorate.ServiceDiscovery;

/// <summary>Turns the addresses that an application listens on into addresses that callers can reach.</summary>
internal static class AdvertisedAddresses
{
    private const string InProcessEndpoint = "in-process";

    /// <exception cref="InvalidOperationException">An address is invalid, or there is none.</exception>
    public static ServiceAddress[] Find(
        string service, string owner, ServiceRegistrationOptions options, IServer? server)
    {
        var listeners = server?.Features.Get<IServerAddressesFeature>()?.Addresses.Where(IsTcp) ?? [];
        var urls = options.Addresses.Count > 0 ? options.Addresses : listeners;
        ServiceAddress[] addresses = [.. urls.Select(Advertise).DistinctBy(static one => one.Authority)];
        return addresses.Length > 0 ? addresses : throw new InvalidOperationException(
            $"The service '{service}' has no address to register, because no web server listens on a TCP port. Set "
            + "Addresses in AddQuorateRegistration.");

        ServiceAddress Advertise(string url)
        {
            var advertised = ReplaceWildcard(url, options.Host);
            var isExplicit = options.Addresses.Count > 0;
            return ServiceAddress.Parse(advertised, scheme: null) is { Scheme: not null } address
                ? address with
                {
                    Owner = owner,
                    IsShared = options.SharesAddresses,
                    MayHaveReplicas = options.SharesAddresses || (isExplicit && !IsOwn(address, advertised != url)),
                    Machine = !isExplicit && IsLoopback(new Uri($"{address}")) ? Dns.GetHostName() : null,
                }
                : throw new InvalidOperationException(
                    $"The service '{service}' cannot be registered at '{advertised}'. Check its Addresses and Host: an "
                    + "address must look like http://host:8080 or https://host:8443.");
        }

        bool IsOwn(ServiceAddress address, bool isWildcard) =>
            listeners.Any(url => BindingAddress.Parse(url).Port == address.Port)
            && (isWildcard || IsThisMachine(new Uri($"{address}")));
    }

    /// <summary>Removes the addresses that are valid only on this machine, unless the cluster is on it.</summary>
    public static async Task<ServiceAddress[]> KeepReachableAsync(
        ServiceAddress[] addresses, IQuorateClient client, CancellationToken cancellationToken)
    {
        ServiceAddress[] external = [.. addresses.Where(static one => one.Machine is null)];
        if (external.Length == addresses.Length)
        {
            return addresses;
        }

        // The peer URLs of local containers look remote, so they count only for an embedded node, which has no
        // endpoint. That of a single member shows nothing, because it may be the default.
        var (header, members) =
            await client.Cluster.GetMembersAsync(isStaleAllowed: true, cancellationToken).ConfigureAwait(false);
        IEnumerable<string> endpoints = [header.Endpoint];
        if (header.Endpoint == InProcessEndpoint)
        {
            endpoints = members.Count > 1 ? members.SelectMany(static one => one.PeerUrls) : [];
        }

        foreach (var host in endpoints.Select(FindHost).OfType<string>())
        {
            if (!await ResolvesToThisMachineAsync(host, cancellationToken).ConfigureAwait(false))
            {
                return external;
            }
        }

        return addresses;
    }

    // Returns null for a Unix socket or a loopback address.
    private static string? FindHost(string endpoint) =>
        EndpointAddress.TryParse(endpoint, defaultsToTls: false, out _) is { SocketPath: null, Url: var url }
        && !IsLoopback(url) ? url.IdnHost : null;

    private static async Task<bool> ResolvesToThisMachineAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
            return addresses.Any(IsThisMachine);
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return false;
        }
    }

    private static bool IsThisMachine(Uri url) => IsLoopback(url) || (IPAddress.TryParse(url.Host, out var address)
        ? IsThisMachine(address)
        : url.Host.Split('.')[0].Equals(Dns.GetHostName().Split('.')[0], StringComparison.OrdinalIgnoreCase));

    private static bool IsThisMachine(IPAddress address) => IPAddress.IsLoopback(address)
        || NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().UnicastAddresses)
            .Any(one => one.Address.Equals(address));

    private static bool IsLoopback(Uri url) =>
        url.IsLoopback || url.Host is "0.0.0.0" or "[::]" || url.Host.EndsWith(".localhost", StringComparison.Ordinal);

    private static bool IsTcp(string url) => BindingAddress.Parse(url) is { IsUnixPipe: false, IsNamedPipe: false };

    private static string ReplaceWildcard(string url, string? host)
    {
        foreach (var wildcard in (string[])["*", "+", "[::]", "0.0.0.0"])
        {
            if (url.Contains($"://{wildcard}", StringComparison.Ordinal))
            {
                host ??= FindOwnAddress(isIPv4Only: wildcard == "0.0.0.0").ToString();
                var needsBrackets = host.Contains(':') && !host.StartsWith('[');
                return url.Replace(
                    $"://{wildcard}", needsBrackets ? $"://[{host}]" : $"://{host}", StringComparison.Ordinal);
            }
        }

        return url;
    }

    // An interface without a gateway is usually a bridge for containers, which other machines cannot reach.
    private static IPAddress FindOwnAddress(bool isIPv4Only) => (
        from adapter in NetworkInterface.GetAllNetworkInterfaces()
        where adapter.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown
            && adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = adapter.GetIPProperties()
        from unicast in properties.UnicastAddresses
        let isIPv4 = unicast.Address.AddressFamily == AddressFamily.InterNetwork
        where isIPv4 ? unicast.Address.GetAddressBytes() is not [169, 254, ..]
            : !isIPv4Only && !unicast.Address.IsIPv6LinkLocal
        orderby properties.GatewayAddresses.Any(IsGateway) descending, isIPv4 descending
        select unicast.Address).FirstOrDefault(IPAddress.Loopback);

    private static bool IsGateway(GatewayIPAddressInformation gateway) =>
        !gateway.Address.Equals(IPAddress.Any) && !gateway.Address.Equals(IPAddress.IPv6Any);
}
