using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>A disk's current fault settings. The fault plan sets them, and the disk reads them.</summary>
internal sealed class DiskFaults(SimRandom random, FaultTable table)
{
    private readonly HashSet<Exception> _thrown = new(ReferenceEqualityComparer.Instance);

    /// <summary>
    /// The probability that an fsync fails. As on Linux, the unsynced writes may then never reach the disk, even if a
    /// later fsync succeeds.
    /// </summary>
    public double SyncErrorChance { get; set; }

    /// <summary>Chance that a read fails.</summary>
    public double ReadErrorChance { get; set; }

    /// <summary>Whether files cannot grow.</summary>
    public bool IsFull { get; set; }

    /// <summary>The size of the disk minus that of the node's files; null if it has no fixed size.</summary>
    public Func<long>? UnusedBytes { get; init; }

    /// <summary>The space that other programs take.</summary>
    public long ForeignBytes { get; set; }

    /// <summary>
    /// The free space on the disk. If <see cref="IsFull"/> is set, files cannot grow whatever this value is.
    /// </summary>
    public long FreeBytes => UnusedBytes is null ? long.MaxValue : Math.Max(0, UnusedBytes() - ForeignBytes);

    /// <summary>Whether an overwrite needs free space too, as on btrfs or ZFS. True for half of all disks.</summary>
    public bool IsCopyOnWrite { get; } = random.Fork("copy on write").Chance(0.5);

    /// <summary>The probability that a write which grows a file runs out of space partway.</summary>
    public double ShortWriteChance { get; set; }

    /// <summary>The probability that a snapshot write is silently lost.</summary>
    public double SpoiledSnapshotChance { get; set; }

    /// <summary>Mean time of a log write and its sync.</summary>
    public long LatencyUs { get; set; } = 100;

    /// <summary>Chance that a log write takes <see cref="SpikeUs"/> more.</summary>
    public double SpikeChance { get; set; }

    public long SpikeUs { get; set; }

    /// <summary>No log write ends before this virtual time.</summary>
    public long HungUntilUs { get; set; }

    /// <summary>
    /// Returns whether this disk may lose data. It is called before injecting a read error, which can cause permanent
    /// loss. The simulator allows such loss on only one node at a time.
    /// </summary>
    public Func<bool> MayLose { get; set; } = static () => true;

    /// <summary>Called before each I/O call on checkpoint files or their directory. It may crash the process.</summary>
    public Action<StoreCall>? BeforeStoreCall { get; set; }

    /// <summary>How many calls have failed so far.</summary>
    public long Errors => _thrown.Count;

    public SimRandom Random => random;

    /// <summary>How many reads have failed so far.</summary>
    public long FailedReads { get; private set; }

    public void Count(FaultKind kind)
    {
        FailedReads += kind == FaultKind.ReadError ? 1 : 0;
        table.Count(kind);
    }

    /// <summary>Records an injected exception before it is thrown.</summary>
    public T Thrown<T>(T fault)
        where T : StorageException
    {
        _thrown.Add(fault);
        return fault;
    }

    /// <summary>Whether this exception or its cause was injected by the disk.</summary>
    public bool HasCaused(Exception fault)
    {
        for (var cause = fault; cause is not null; cause = cause.InnerException)
        {
            if (_thrown.Contains(cause))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Decides at random whether to inject a fault, and counts it if so.</summary>
    public bool Strikes(double chance, FaultKind kind)
    {
        if (!random.Chance(chance) || (kind == FaultKind.ReadError && !MayLose()))
        {
            return false;
        }

        Count(kind);
        return true;
    }

    /// <summary>Turns off all faults and slowdowns.</summary>
    public void Heal()
    {
        SyncErrorChance = ReadErrorChance = ShortWriteChance = SpikeChance = SpoiledSnapshotChance = 0;
        IsFull = false;
        LatencyUs = 100;
        HungUntilUs = 0;
    }
}

/// <summary>The kinds of file system calls that the disk store makes.</summary>
internal enum StoreCall
{
    Read,

    /// <summary>Creates a file, or writes to one.</summary>
    Write,

    /// <summary>Syncs a file or the directory, or renames a file.</summary>
    Publish,
    Delete,
}
