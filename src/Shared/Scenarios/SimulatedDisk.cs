using Quorate.Raft;

namespace Shared;

/// <summary>How a disk behaves while a scenario's clock runs.</summary>
internal enum DiskMode
{
    Ok,

    /// <summary>No fsync completes.</summary>
    Stalled,

    /// <summary>An fsync completes, but its data stays in a cache that a crash erases.</summary>
    Lying,
}

/// <summary>The disk of one member: what is durable, and the writes that are not yet.</summary>
internal sealed class SimulatedDisk
{
    private readonly List<EntryHeader> _entries = [];
    private readonly List<ConfigEntry> _configs = [];
    private readonly Queue<PendingWrite> _pending = new();

    // What the disk held when it began to lie, which is all that survives a crash. Null unless it is lying.
    private RaftStart? _reallyStored;

    public DiskMode Mode { get; private set; }

    public HardState HardState { get; private set; }

    public SnapshotMetadata? Snapshot { get; private set; }

    public EntryId Before { get; private set; }

    public IReadOnlyList<EntryHeader> Entries => _entries;

    public EntryId Last => _entries.Count > 0 ? _entries[^1].Id : Before;

    public int PendingCount => _pending.Count;

    /// <summary>The member's last entry at the time when it lost its log.</summary>
    public EntryId LastHeld { get; private set; }

    public void Format(HardState hardState, IReadOnlyList<EntryHeader> entries, IReadOnlyList<ConfigEntry> configs)
    {
        HardState = hardState;
        _entries.AddRange(entries);
        _configs.AddRange(configs);
    }

    /// <summary>Outgoing messages that are held back until a pending disk write is durable.</summary>
    public IEnumerable<Message> Held => _pending.SelectMany(write => write.Held);

    /// <summary>Appends entries with these terms to set up a scenario, and raises the current term to match.</summary>
    public void Extend(ulong[] terms)
    {
        foreach (var term in terms)
        {
            var id = new EntryId(new Term(term), Last.Index.Next);
            _entries.Add(new EntryHeader(id, EntryKind.Command, ProposalId.None, 100));
            HardState = term > HardState.Term.Value ? new HardState(new Term(term), NodeId.None) : HardState;
        }
    }

    public void SetHardState(HardState hardState) => HardState = hardState;

    public void Submit(
        LogWrite write, EntryHeader[] entries, ConfigEntry[] configs, Message[] held, SnapshotMetadata? tables) =>
        _pending.Enqueue(new PendingWrite(write, entries, configs, held, tables));

    /// <summary>Holds these messages until the newest pending write is durable.</summary>
    public void HoldAlso(IReadOnlyList<Message> held)
    {
        var writes = _pending.ToArray();
        _pending.Clear();
        writes[^1] = writes[^1] with { Held = [.. writes[^1].Held, .. held] };
        foreach (var write in writes)
        {
            _pending.Enqueue(write);
        }
    }

    /// <summary>Makes the oldest pending write durable and returns it.</summary>
    public PendingWrite CompleteOldest()
    {
        var done = _pending.Dequeue();
        Store(done);
        return done;
    }

    /// <summary>Changes the mode. A disk that stops lying first stores what it has in its cache.</summary>
    public void SetMode(DiskMode mode)
    {
        Mode = mode;
        _reallyStored = mode == DiskMode.Lying ? _reallyStored ?? Recover() : null;
    }

    /// <summary>The term and vote that would survive a crash.</summary>
    public HardState DurableHardState => _reallyStored?.HardState ?? HardState;

    /// <summary>Whether an entry would survive a crash.</summary>
    public bool IsDurable(EntryHeader entry) =>
        _reallyStored is { } stored ? Covers(stored.Before, stored.Entries, entry) : IsSynced(entry);

    /// <summary>Whether the disk has reported an entry as stored, in the log or in a snapshot.</summary>
    public bool IsSynced(EntryHeader entry) => Covers(Before, Entries, entry);

    /// <summary>Discards the writes that a crash loses.</summary>
    public void LosePending()
    {
        _pending.Clear();
        if (_reallyStored is { } stored)
        {
            (Snapshot, Before) = (stored.Snapshot, stored.Before);
            _entries.Clear();
            _configs.Clear();
            Format(stored.HardState, stored.Entries, stored.Configs);
        }
    }

    /// <summary>
    /// Simulates data loss: discards the log and snapshot, increments the stored term and clears the vote.
    /// </summary>
    public void LoseLog()
    {
        LastHeld = Last;
        HardState = new HardState(HardState.Term.Next, NodeId.None);
        (Snapshot, Before) = (null, EntryId.Zero);
        _entries.Clear();
        _configs.Clear();
    }

    public RaftStart Recover() => new()
    {
        HardState = HardState,
        Snapshot = Snapshot,
        Before = Before,
        Entries = [.. _entries],
        Configs = [.. _configs],
        Applied = Snapshot?.Last.Index ?? LogIndex.Zero,
        LastHeld = LastHeld,
    };

    /// <summary>Records a local snapshot and trims entries up to <paramref name="upTo"/>.</summary>
    public void Trim(LogIndex upTo, SnapshotMetadata snapshot)
    {
        Snapshot = snapshot;
        DropUpTo(upTo);
    }

    private static bool Covers(EntryId before, IReadOnlyList<EntryHeader> entries, EntryHeader entry) =>
        entry.Id.Index <= before.Index
        || entries.ElementAtOrDefault((int)(entry.Id.Index.Value - before.Index.Value - 1)) == entry;

    private void Store(PendingWrite done)
    {
        var write = done.Write;
        HardState = write.HardState;
        if (write.Install is { } install)
        {
            Snapshot = install;
            if (write.KeepSuffix)
            {
                Invariant.Holds(
                    Holds(install.Last),
                    $"the log is kept after snapshot {install.Last}, but that entry is not on the disk");
                DropUpTo(install.Last.Index);
            }
            else
            {
                _entries.Clear();
                _configs.Clear();
                Before = install.Last;
            }
        }

        if (done.Entries.Length > 0)
        {
            Append(done);
        }
    }

    private bool Holds(EntryId id) => id == Before || _entries.Any(entry => entry.Id == id);

    private void Append(PendingWrite done)
    {
        var first = done.Entries[0].Id.Index;
        _entries.RemoveAll(entry => entry.Id.Index >= first);
        _configs.RemoveAll(config => config.Index >= first);
        Invariant.Holds(Last.Index.Next == first, $"writing from index {first} leaves a gap after entry {Last}");
        _entries.AddRange(done.Entries);
        _configs.AddRange(done.Configs);
    }

    private void DropUpTo(LogIndex upTo)
    {
        if (upTo <= Before.Index)
        {
            return;
        }

        Before = _entries.Single(entry => entry.Id.Index == upTo).Id;
        _entries.RemoveAll(entry => entry.Id.Index <= upTo);
        _configs.RemoveAll(config => config.Index <= upTo);
    }

    internal sealed record PendingWrite(
        LogWrite Write, EntryHeader[] Entries, ConfigEntry[] Configs, Message[] Held, SnapshotMetadata? Tables);
}
