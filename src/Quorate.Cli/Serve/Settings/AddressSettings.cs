using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>Derives the advertised URLs and the initial cluster, and checks that they agree.</summary>
internal sealed class AddressSettings(GivenSettings raw, SettingDraft draft, Func<string?> hostName)
{
    private const string PeerFlag = "initial-advertise-peer-urls", ClientFlag = "advertise-client-urls";
    private readonly SettingValues _values = raw.Values;
    private readonly EmbeddedNodeOptions _node = raw.Values.Node;

    private StartMember? Self => _node.InitialCluster.FirstOrDefault(member => member.Name == _node.MemberName);

    /// <summary>
    /// Determines the advertised peer URLs, by default from this node's entry in <c>--initial-cluster</c>. The entry is
    /// found by name, so call this before the default name is replaced with one derived from the peer address.
    /// </summary>
    public void ResolvePeerUrls()
    {
        // As in etcd, the default list counts as unset. Packaged config files spell it out.
        if (Self is null && _node.InitialCluster is [{ Name: "default", PeerUrls: ["http://localhost:2380"] }])
        {
            _node.InitialCluster = [];
        }

        var given = _node.AdvertisePeerUrls.Count > 0 ? _node.AdvertisePeerUrls : Self?.PeerUrls;
        _node.PeerHostIsAssumed = (given ?? _node.ListenPeerUrls).Any(UrlList.IsWildcard);
        var all = _node.InitialCluster.SelectMany(static member => member.PeerUrls).Concat(given ?? []);
        if (all.FirstOrDefault(UrlList.IsWildcard) is { } wildcard)
        {
            raw.Require(raw.Find("join") is null, $"--join needs a peer URL that others can reach, not {wildcard}");
            draft.Warnings.Add(
                $"The peer URL {wildcard} is a wildcard, and is read as 127.0.0.1. For members on other machines, "
                + $"give real addresses in --{PeerFlag} and --initial-cluster.");
        }

        _node.AdvertisePeerUrls = given is null ? Derive(PeerFlag, _node.ListenPeerUrls) : OnLoopback(given);
        _node.InitialCluster =
            [.. _node.InitialCluster.Select(static one => new StartMember(one.Name, OnLoopback(one.PeerUrls)))];
    }

    public void ResolveClientUrls(bool keepsPort)
    {
        var listen = keepsPort ? ["http://127.0.0.1:0"] : _node.ListenClientUrls;
        var twice = listen.FirstOrDefault(client => _node.ListenPeerUrls.Any(peer => UrlList.Overlap(client, peer)));
        raw.Require(
            twice is null,
            $"{raw.SourceOf("listen-client-urls")} and {raw.SourceOf("listen-peer-urls")} both use the port of {twice}"
            + ": clients and peers need separate ports");
        if (raw.Find("listen-client-urls") is { IsDefault: true } assumed)
        {
            var address = UrlList.Parsed(assumed.Text).Authority;
            draft.Note(
                $"Listening for clients on {address}, the default of the raftdb flag style (quorate serve DIR), but "
                + $"client commands connect to 127.0.0.1:2379. Run them with --endpoints {address}, or start this "
                + $"node with --listen-client-urls {SettingTable.DefaultClientUrl}.");
        }

        if (_node.AdvertiseClientUrls.FirstOrDefault(UrlList.IsWildcard) is { } wildcard)
        {
            draft.Warnings.Add(
                $"{raw.SourceOf(ClientFlag)} has the wildcard {wildcard}. Clients are given the host of this member's "
                + "peer URL instead, or 127.0.0.1 while it is the only member.");
        }

        // Some container images listen on all addresses by default, so their users set only the advertised URL.
        if (raw.Find("listen-client-urls") is null && !keepsPort && _node.AdvertiseClientUrls.Select(UrlList.Parsed)
            .Any(static url => url is { IsWildcard: false, Host: not ("localhost" or "127.0.0.1") }))
        {
            draft.Warnings.Add(
                $"{raw.SourceOf(ClientFlag)} is set, but this node listens only on {listen[0]}. To serve other hosts, "
                + "set --listen-client-urls.");
        }

        _node.AdvertiseClientUrls =
            _node.AdvertiseClientUrls.Count > 0 ? _node.AdvertiseClientUrls : Derive(ClientFlag, listen);
        _node.ListenClientUrls = [.. listen.Union(_values.ListenClientHttpUrls)];
    }

    /// <param name="isRestart">Whether the data directory has the membership, so the list may be outdated.</param>
    public void ResolveCluster(bool isRestart)
    {
        var (cluster, name, advertised) = (_node.InitialCluster, _node.MemberName, _node.AdvertisePeerUrls);
        _node.InitialClusterIsAssumed = cluster.Count == 0;
        if (cluster.Count == 0)
        {
            _node.InitialCluster = [new StartMember(name, advertised)];
            return;
        }

        var shared = cluster.SelectMany(member => member.PeerUrls)
            .GroupBy(url => url)
            .FirstOrDefault(group => group.Count() > 1);
        raw.Require(shared is null, $"--initial-cluster lists {shared?.Key} twice");
        if (Self is { } self)
        {
            CheckOwnEntry(self, advertised, isRestart);
            return;
        }

        if (!_node.StartsUnconfigured && (isRestart || IsAdditionalNode(cluster, advertised)))
        {
            _node.StartsUnconfigured = true;
            _node.PeerHostIsAssumed |= raw.Find(PeerFlag) is null;
            draft.Note($"--initial-cluster does not list '{name}', so this node never bootstraps a cluster.");
        }

        raw.Require(
            _node.StartsUnconfigured,
            $"--initial-cluster does not list this node ('{name}', see --name); to add it to a running cluster, use "
            + "--initial-cluster-state existing");
    }

    private static string[] OnLoopback(IEnumerable<string> urls) =>
        [.. urls.Select(static url => NodeUrl.ReplaceWildcard(url)).Distinct()];

    // Like etcd, compares URLs by the addresses of their hosts.
    private static bool AreSame(string left, string right)
    {
        _ = ListenUrl.Parse(left, out var one);
        _ = ListenUrl.Parse(right, out var other);
        try
        {
            return one.Url == other.Url
                || (one.Url with { Host = other.Host } == other.Url && one.LookUp().Intersect(other.LookUp()).Any());
        }
        catch (Exception unknown) when (unknown is IOException or ArgumentException)
        {
            return false;
        }
    }

    // The IPv4 address of the interface that has a gateway, which is what etcd advertises for a wildcard listener.
    private static string? FindDefaultAddress()
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces().Select(static one => one.GetIPProperties())
                .Where(static one => one.GatewayAddresses.Any(static gateway => !gateway.Address.Equals(IPAddress.Any)))
                .SelectMany(static one => one.UnicastAddresses, static (_, unicast) => unicast.Address)
                .FirstOrDefault(static address => address.AddressFamily == AddressFamily.InterNetwork)?.ToString();
        }
        catch (NetworkInformationException)
        {
            return null;
        }
    }

    private void CheckOwnEntry(StartMember self, IReadOnlyList<string> advertised, bool isRestart)
    {
        var listed = self.PeerUrls;
        if (listed.Order().SequenceEqual(advertised.Order()))
        {
            return;
        }

        if (listed.All(url => advertised.Any(other => AreSame(url, other)))
            && advertised.All(url => listed.Any(other => AreSame(url, other))))
        {
            _node.AdvertisePeerUrls = listed;
            return;
        }

        var mismatch = $"--initial-cluster has {string.Join(',', listed)} for '{self.Name}', but --{PeerFlag} is "
            + string.Join(',', advertised);
        raw.Require(isRestart || _node.StartsUnconfigured, $"{mismatch}: they must match");
        draft.Warnings.Add($"{mismatch}. The address that the cluster has recorded for this member stays in use.");
        (_node.AdvertisePeerUrls, _node.PeerHostIsAssumed) = (listed, true);
    }

    // By default the listen URLs are advertised, with an address of this machine in place of a wildcard.
    private IReadOnlyList<string> Derive(string flag, IReadOnlyList<string> listen)
    {
        if (listen.FirstOrDefault(UrlList.IsWildcard) is not { } wildcard)
        {
            return listen;
        }

        var host = draft.GuessesHost ? hostName() : FindDefaultAddress();
        string[] urls = [.. listen.Select(url => NodeUrl.ReplaceWildcard(url, host)).Distinct()];
        if (draft.GuessesHost)
        {
            raw.Require(
                host is not null,
                $"--{flag} is required: others cannot connect to {wildcard} and the host name of this machine cannot "
                + "be resolved");
            return urls;
        }

        // Without a default route, publish the wildcard: the member list then shows the host of the peer URL.
        draft.Warnings.Add($"Guessing the address to advertise for {wildcard}. Set --{flag} to choose it.");
        return host is null && flag == ClientFlag ? listen : urls;
    }

    // Whether this node, whose name is not in --initial-cluster, is meant to be a new member. That happens when a
    // StatefulSet is scaled up and all pods share the flag. Its peer URLs must not be listed either; otherwise it could
    // be a listed member with a mistyped name.
    private bool IsAdditionalNode(IReadOnlyList<StartMember> cluster, IReadOnlyList<string> advertised) =>
        raw.Find("name") is not null && raw.Find("initial-advertise-peer-urls") is not null
        && raw.Find("initial-cluster-state") is null && _values.Bootstrap is null
        && !cluster.SelectMany(member => member.PeerUrls).Intersect(advertised).Any();
}
