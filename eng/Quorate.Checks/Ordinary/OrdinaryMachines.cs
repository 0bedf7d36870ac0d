namespace Quorate.Checks;

/// <summary>Gives three nodes little memory, unequal disks and dual-stack names, in this process's namespace.</summary>
internal static class OrdinaryMachines
{
    public const int Count = 3, SmallestDiskMiB = 768;
    private const long MemoryBytes = 256 << 20;

    public static async Task CreateNamesAsync(string folder)
    {
        var hasIPv6 = Needs.HasIPv6Loopback();
        Console.WriteLine(hasIPv6 ? "Names have IPv4 and IPv6 addresses." : "This machine has no IPv6.");
        List<string> lines = ["127.0.0.1 localhost"];
        for (var number = 1; number <= Count; number++)
        {
            string[] addresses = hasIPv6 ? [IPv4Of(number), $"2001:db8::{number}"] : [IPv4Of(number)];
            foreach (var address in addresses)
            {
                await Checkout.RunAsync("sh", "-c", $"PATH=$PATH:/usr/sbin ip address add {address} dev lo");
                lines.Add($"{address} {NameOf(number)}");
            }
        }

        var hosts = Path.Combine(Directory.CreateDirectory(folder).FullName, "hosts");
        await File.WriteAllLinesAsync(hosts, lines);
        await Checkout.RunAsync("mount", "--bind", hosts, "/etc/hosts");
    }

    /// <summary>Sets up the nodes. The last one gets the smallest disk.</summary>
    public static async Task AttachAsync(Cluster cluster)
    {
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            var peerPort = new Uri(node.PeerUrl).Port;
            node.ListenPeerUrl = $"http://0.0.0.0:{peerPort}";
            node.ListenClientUrl = $"http://0.0.0.0:{node.ClientPort}";
            node.PeerUrl = $"http://{IPv4Of(index + 1)}:{peerPort}";
            node.AdvertisedUrl = $"http://{NameOf(index + 1)}:{node.ClientPort}";
            await LimitAsync(node, MemoryBytes, diskMiB: SmallestDiskMiB << (2 * (Count - 1 - index)));
        }
    }

    /// <summary>Tells a node its memory limit, which nothing enforces, and gives it a disk in memory.</summary>
    public static async Task LimitAsync(ClusterNode node, long memoryBytes, int diskMiB)
    {
        node.Build = new(["env", $"DOTNET_GCTotalPhysicalMemory={memoryBytes:x}", .. node.Build.Command]);
        Directory.CreateDirectory(node.Data);
        await Checkout.RunAsync("mount", "-t", "tmpfs", "-o", $"size={diskMiB}m,mode=700", "tmpfs", node.Data);
    }

    /// <summary>Kills the nodes and frees their disks.</summary>
    public static async Task DetachAsync(Cluster cluster)
    {
        await cluster.DisposeAsync();
        await Checkout.RunAsync("umount", [.. cluster.Nodes.Select(static node => node.Data)]);
    }

    private static string IPv4Of(int number) => $"192.0.2.{number}";

    private static string NameOf(int number) => $"n{number}.test";
}
