using System.Security.Cryptography;

namespace Quorate.Checks;

/// <summary>How the backup of a <see cref="DrawnCase"/> is read.</summary>
internal enum BackupPace
{
    None,
    Fast,

    /// <summary>Its reader stops until the burst is over. The member may abort such a backup.</summary>
    Stalled,
}

/// <summary>The machines and the work that a seed picks. The live data fits, so every write must succeed.</summary>
internal sealed record DrawnCase
{
    // A burst that is larger waits for the memory budget of requests, which has a time limit of its own.
    private const int BurstBytesInFlightMax = 24_000_000;

    // The smallest supported limit; see docs/reference/sizing.md.
    private const int SmallestMemoryMiB = 184;

    // This bounds the time of a run.
    private const int BurstPutsMax = 4000;

    // The short form's bounds. Its burst still fills several WAL files.
    private const int ShortBurstMiB = 128, ShortRequestIds = 5000;

    // A bulk loader with a pool of workers.
    private const int WideWriters = 256, WideValueBytes = 64_000;

    public DrawnCase(int seed, bool isShort)
    {
        // Random gives similar sequences for consecutive seeds, so hash the seed first.
        var random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        Seed = seed;
        MemoryMiB = Pick(SmallestMemoryMiB, SmallestMemoryMiB, 192, 256, 512);
        DiskMiB = [.. Enumerable.Range(0, OrdinaryMachines.Count).Select(_ => Pick(768, 1536, 4096))];
        KeysPercent = Pick(10, 40, 65);
        KeyBytes = Pick(16, 200);
        ValueBytes = Pick(30, 300);
        RequestIds = Pick(0, 0, 0, 20_000, 20_000, 200_000);
        var burstMiB = Pick(128, 256, 512);
        BurstValueBytes = Pick(20_000, 100_000, 500_000, 600_000, 1_400_000);
        BurstWriters = Math.Min(Pick(4, 16, 48), BurstBytesInFlightMax / BurstValueBytes);
        Backup = Pick(Enum.GetValues<BackupPace>());
        RestartsFollower = Pick(false, false, true);
        Reloads = Pick(0, 0, 3);
        SharesConnection = Pick(false, false, false, true);
        if (SharesConnection)
        {
            BurstWriters = WideWriters;
            BurstValueBytes = WideValueBytes;
        }

        if (isShort)
        {
            burstMiB = ShortBurstMiB;
            RequestIds = Math.Min(RequestIds, ShortRequestIds);
        }

        BurstMiB = (int)Math.Min(burstMiB, ((long)BurstPutsMax * BurstValueBytes) >> 20);

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    public int Seed { get; }

    public int MemoryMiB { get; }

    public IReadOnlyList<int> DiskMiB { get; }

    /// <summary>How much of the memory threshold the keys take.</summary>
    public int KeysPercent { get; }

    public int KeyBytes { get; }

    public int ValueBytes { get; }

    /// <summary>How often all those keys are deleted, and replaced by as many others.</summary>
    public int Reloads { get; }

    /// <summary>The number of puts with an idempotency key.</summary>
    public int RequestIds { get; }

    public int BurstMiB { get; }

    public int BurstValueBytes { get; }

    public int BurstWriters { get; }

    /// <summary>Whether the writers of the burst all use one connection to one member.</summary>
    public bool SharesConnection { get; }

    public BackupPace Backup { get; }

    /// <summary>Whether a follower is stopped for a second burst, and must then catch up.</summary>
    public bool RestartsFollower { get; }

    public override string ToString() =>
        $"{MemoryMiB} MiB of memory; disks of {string.Join(", ", DiskMiB)} MiB; keys of {KeyBytes} + {ValueBytes} "
        + $"bytes for {KeysPercent}% of the threshold, reloaded {Reloads} times; {RequestIds} request ids; "
        + $"a burst of {BurstMiB} MiB from {BurstWriters} writers{(SharesConnection ? " on one connection" : "")}, "
        + $"{BurstValueBytes} bytes each; backup: {Backup}; restart: {RestartsFollower}";
}
