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
    public static ServiceAddress[] Find(string service, ServiceRegistrationOptions options, IServer? server)
    {
        var urls = options.Addresses.Count > 0
            ? options.Addresses
            : server?.Features.Get<IServerAddressesFeature>()?.Addresses.Where(IsTcp) ?? [];
        ServiceAddress[] addresses = [.. urls.Select(Advertise).DistinctBy(static one => one.Authority)];
        return addresses.Length > 0 ? addresses : throw new InvalidOperationException(
            $"The service '{service}' has no address to register, because no web server listens on a TCP port. Set "
            + "Addresses in AddQuorateRegistration.");

        ServiceAddress Advertise(string url)
        {
            var advertised = ReplaceWildcard(url, options.Host);
            return ServiceAddress.Parse(advertised, scheme: null) is { Scheme: not null } address
                ? address
                : throw new InvalidOperationException(
                    $"The service '{service}' cannot be registered at '{advertised}'. Check its Addresses and Host: an "
                    + "address must look like http://host:8080 or https://host:8443.");
        }
    }

    /// <summary>Removes the loopback addresses, unless the whole cluster seems to be on this machine.</summary>
    public static async Task<ServiceAddress[]> KeepReachableAsync(
        ServiceAddress[] addresses, IQuorateClient client, CancellationToken cancellationToken)
    {
        ServiceAddress[] external = [.. addresses.Where(static one => !IsLoopback(new Uri($"{one}")))];
        if (external.Length == addresses.Length)
        {
            return addresses;
        }

        // The peer URL of a single member shows nothing: it may be the default, or the name of a local container.
        var (header, members) =
            await client.Cluster.GetMembersAsync(isStaleAllowed: true, cancellationToken).ConfigureAwait(false);
        var isRemote = (header.Endpoint != InProcessEndpoint && IsRemote(header.Endpoint))
            || (members.Count > 1 && members.SelectMany(static one => one.PeerUrls).Any(IsRemote));
        return isRemote ? external : addresses;
    }

    private static bool IsRemote(string endpoint) =>
        EndpointAddress.TryParse(endpoint, defaultsToTls: false, out _) is { SocketPath: null, Url: var url }
        && !IsLoopback(url);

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
