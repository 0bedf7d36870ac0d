namespace Quorate.Checks;

/// <summary>
/// Gives each node the memory and the disk of a <see cref="DrawnCase"/>, and samples its memory. The limit is a cgroup
/// where the machine allows one. Elsewhere the node is only told its limit.
/// </summary>
internal sealed class DrawnMachines(Cluster cluster, DrawnCase drawn) : IAsyncDisposable
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<MemoryLimit> _cgroups = [];
    private readonly List<string> _mounts = [];
    private readonly PeriodicTimer _samples = new(SampleInterval);
    private Task _sampling = Task.CompletedTask;

    /// <summary>The most anonymous memory that any node has had.</summary>
    public long PeakBytes { get; private set; }

    public long OomKills => _cgroups.Sum(static cgroup => cgroup.OomKills);

    public bool HasCgroups => _cgroups.Count > 0;

    // The pages of a tmpfs would count toward the cgroup, so a cgroup needs a loop device.
    private static bool CanMountImages => Environment.IsPrivilegedProcess && File.Exists("/dev/loop-control");

    public async Task AttachAsync()
    {
        var memoryBytes = (long)drawn.MemoryMiB << 20;
        foreach (var (node, diskMiB) in cluster.Nodes.Zip(drawn.DiskMiB))
        {
            Directory.CreateDirectory(node.Data);
            if (CanMountImages && MemoryLimit.TryCreate(node.Name, memoryBytes) is { } cgroup)
            {
                _cgroups.Add(cgroup);
                node.Build = cgroup.Apply(node.Build);
                await MountImageAsync(node.Data, diskMiB);
            }
            else
            {
                await OrdinaryMachines.LimitAsync(node, memoryBytes, diskMiB);
            }

            _mounts.Add(node.Data);
        }

        _sampling = SampleAsync();
    }

    /// <summary>Removes the disks and the cgroups. The nodes must have exited.</summary>
    public async ValueTask DisposeAsync()
    {
        _samples.Dispose();
        await _sampling;
        foreach (var mount in _mounts)
        {
            await Checkout.RunAsync("umount", mount);
        }

        _cgroups.ForEach(static cgroup => cgroup.Dispose());
    }

    // The image is deleted at once, so its space is freed when it is unmounted.
    private static Task<string> MountImageAsync(string folder, int diskMiB) => Checkout.RunAsync(
        "sh", "-ec",
        """
        PATH=$PATH:/usr/sbin
        mkfs.ext4 -q -m 0 -E lazy_journal_init,nodiscard "$0.img" "$1"m
        mount -o loop,noinit_itable "$0.img" "$0"
        rm "$0.img"
        chmod 700 "$0"
        """,
        folder, $"{diskMiB}");

    private async Task SampleAsync()
    {
        while (await _samples.WaitForNextTickAsync())
        {
            PeakBytes = Math.Max(PeakBytes, cluster.Nodes.Max(static node => MemoryLimit.AnonymousBytes(node.Pid)));
        }
    }
}
