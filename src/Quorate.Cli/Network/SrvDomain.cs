using System.Net;
using DnsClient;
using Quorate.Cli.Errors;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Network;

/// <summary>A domain whose SRV records name the members of a cluster, as etcd's do.</summary>
/// <param name="Domain">The domain name, such as <c>example.com</c>.</param>
/// <param name="Cluster">Distinguishes several clusters in one domain; null if there is only one.</param>
internal sealed record SrvDomain(string Domain, string? Cluster)
{
    /// <summary>The SRV service name for peer URLs.</summary>
    public const string Peers = "etcd-server";

    /// <summary>The SRV service name for client URLs.</summary>
    public const string Clients = "etcd-client";

    /// <summary>The name server to query; null for those of this machine.</summary>
    public IPEndPoint? NameServer { get; init; }

    /// <summary>The resolver's settings; null for those of this machine.</summary>
    public ResolvConf? Resolver { get; init; }

    /// <summary>The record name of a service, such as <c>_etcd-server._tcp.example.com</c>.</summary>
    public string NameOf(string service) =>
        $"_{service}{(string.IsNullOrEmpty(Cluster) ? "" : $"-{Cluster}")}._tcp.{Domain}";

    /// <summary>
    /// The URLs of a service, in an order that is the same for every caller. Its <c>-ssl</c> records give HTTPS URLs.
    /// </summary>
    /// <exception cref="CommandException">No record was found.</exception>
    public IReadOnlyList<string> Find(string service)
    {
        // If a host and port appears in both the "-ssl" and the plain SRV records, its TLS URL is kept.
        string[] urls =
        [
            .. Ask($"{service}-ssl").Select(static url => url with { IsTls = true }).Concat(Ask(service))
                .DistinctBy(static url => url.Authority)
                .Select(static url => url.ToString())
                .Where(static url => NodeUrl.TryParse(url, out _))
                .Order(StringComparer.Ordinal),
        ];
        return urls.Length > 0
            ? urls
            : throw new CommandException(
                $"DNS has no SRV record {NameOf(service)} or {NameOf($"{service}-ssl")}; add one for each member, or "
                + "omit --discovery-srv");
    }

    private NodeUrl[] Ask(string service)
    {
        try
        {
            var resolver = Resolver ?? ResolvConf.OfThisMachine();
            NameServer[] servers = NameServer is not null ? [NameServer]
                : resolver.NameServers.Count > 0 ? [.. resolver.NameServers]
                : [.. DnsClient.NameServer.ResolveNameServers(fallbackToGooglePublicDns: false)];
            var records = resolver.Candidates(NameOf(service))
                .Select(name => NameLookups.QueryAsync(servers, new(name, QueryType.SRV), CancellationToken.None))
                .Select(static query => query.GetAwaiter().GetResult().Answers.SrvRecords().ToArray())
                .FirstOrDefault(static found => found.Length > 0, []);
            return
            [
                .. records.Where(static srv => srv.Port > 0)
                    .Select(static srv => new NodeUrl(srv.Target.Value.TrimEnd('.').ToLowerInvariant(), srv.Port)),
            ];
        }
        catch (Exception fault) when (fault is DnsResponseException or ArgumentException or InvalidOperationException)
        {
            throw new CommandException($"cannot look up {NameOf(service)}: {fault.Message}");
        }
    }
}
