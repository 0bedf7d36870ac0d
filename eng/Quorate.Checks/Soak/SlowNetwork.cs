using System.Net;

namespace Quorate.Checks;

/// <summary>
/// Named hosts on loopback, with a <see cref="FaultyLink"/> from each to each. Every host has its own hosts file, in
/// which host i finds host j at 127.9.i.j, so an address identifies a link even if the traffic is encrypted.
/// </summary>
/// <param name="folder">Holds the hosts files.</param>
/// <param name="hosts">The host names. This process is the first host.</param>
internal sealed class SlowNetwork(string folder, string[] hosts) : IDisposable
{
    private const string Marker = "SOAK_IN_NAMESPACE";
    private readonly Dictionary<(string From, string To), FaultyLink> _links = [];

    /// <summary>Starts a command in the network and mount namespaces that this class needs.</summary>
    public static string[] Unshare =>
    [
        "unshare", .. Environment.IsPrivilegedProcess ? Array.Empty<string>() : ["--map-root-user"], "--net", "--mount",
        "sh", "-c", $"""PATH=$PATH:/usr/sbin ip link set lo up && {Marker}=1 exec "$@" """, "sh",
    ];

    public static bool IsInNamespace => Environment.GetEnvironmentVariable(Marker) is not null;

    /// <summary>Writes the hosts files, and makes this process use the first one and no name server.</summary>
    public async Task StartAsync()
    {
        Directory.CreateDirectory(folder);
        foreach (var host in hosts)
        {
            var lines = hosts.Select(to => $"{Address(host, to)} {to}");
            await File.WriteAllLinesAsync(Path.Combine(folder, host), ["127.0.0.1 localhost", .. lines]);
        }

        var resolver = Path.Combine(folder, "resolv.conf");
        await File.WriteAllLinesAsync(resolver, ["nameserver 127.0.0.1"]);
        await Checkout.RunAsync("mount", "--bind", resolver, "/etc/resolv.conf");
        await Checkout.RunAsync("mount", "--bind", Path.Combine(folder, hosts[0]), "/etc/hosts");
    }

    /// <summary>Lets one host reach ports of another, whose servers listen on 127.0.0.1.</summary>
    public void Connect(string from, string to, FaultyLink link, params int[] ports)
    {
        _links.Add((from, to), link);
        if (_links.TryGetValue((to, from), out var reverse))
        {
            link.ShareBandwidthWith(reverse);
        }

        Array.ForEach(ports, port => link.Listen(Address(from, to), port, source: Address(to, from)));
    }

    /// <summary>The links between two groups of hosts, in both directions.</summary>
    public List<FaultyLink> Between(string[] some, string[] others) =>
    [
        .. from link in _links
           where (some.Contains(link.Key.From) && others.Contains(link.Key.To))
               || (some.Contains(link.Key.To) && others.Contains(link.Key.From))
           select link.Value
    ];

    /// <summary>Wraps a build's command line so that it runs on a host.</summary>
    public Build Apply(string host, Build build) => new(
    [
        "unshare", "--mount", "sh", "-c", """mount --bind "$0" /etc/hosts && exec "$@" """, Path.Combine(folder, host),
        .. build.Command,
    ]);

    public void Dispose() => Between(hosts, hosts).ForEach(link => link.Dispose());

    private IPAddress Address(string from, string to) =>
        new([127, 9, (byte)(Array.IndexOf(hosts, from) + 1), (byte)(Array.IndexOf(hosts, to) + 1)]);
}
