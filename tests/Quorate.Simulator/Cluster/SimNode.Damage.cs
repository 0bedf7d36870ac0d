using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <content>Disk damage, and the failures that it may cause.</content>
internal sealed partial class SimNode
{
    private const int PageBytes = 4096;

    private readonly HashSet<string> _rotted = [];
    private readonly Dictionary<string, LogIndex> _lastWritten = [];

    // The term and vote are stored twice on disk. If TryLoseLog destroys one copy, this field keeps its location and
    // original bytes.
    private (SimInode File, int At, byte[] Content)? _lostSlot;

    // Whether a sector of this machine's disk was corrupted, or its log was lost.
    private bool _isDamaged;

    /// <summary>Whether the simulator has ever damaged a file of this machine.</summary>
    public bool IsDamaged => _isDamaged;

    /// <summary>An upper bound on the last entry in a WAL file; null if it is unknown.</summary>
    public LogIndex? LastWrittenTo(string path) => _lastWritten.TryGetValue(path, out var last) ? last : null;

    /// <summary>Whether a segment that the node may still read has been corrupted.</summary>
    public bool HasRottedSegment => _isDamaged
        && SimFileSystem.Normal(new StoreProbe(Member!).Store.Snapshots.Location) + "/" is var folder
        && Disk.RottedFiles().Any(path => SimDisk.IsSegment(path) && path.StartsWith(folder, StringComparison.Ordinal));

    /// <summary>Whether this file has been corrupted. It may have been deleted since.</summary>
    public bool HasRotted(string path) => _rotted.Contains(SimFileSystem.Normal(path));

    /// <summary>Whether a damage report names a segment that the simulator has corrupted.</summary>
    public bool IsRottedSegmentIn(string finding) =>
        _rotted.Any(path => SimDisk.IsSegment(path) && finding.Contains(path, StringComparison.Ordinal));

    /// <summary>Whether the node may still have a corrupt value file (segment) that it has not repaired.</summary>
    public bool HasDamagedSegments() => _rotted.Any(SimDisk.IsSegment)
        && (!IsUp || Member!.Corruption is not null || (HasRottedSegment && StoreRot.MayBeDamaged(Disk, Member)));

    /// <summary>Flips a bit in a stored value, a segment's index or a checkpoint's metadata file.</summary>
    public void RotCheckpoint(FaultKind kind)
    {
        if (IsUp && _cluster.Atlas.TryHarm(this) && StoreRot.TryStrike(Disk, Member!, kind, _storeRandom))
        {
            NoteRot(kind);
        }
    }

    /// <summary>Corrupts a synced sector.</summary>
    public void Rot(FaultKind kind)
    {
        if (_segmentInUse is not null && _cluster.Atlas.TryHarm(this)
            && SectorRot.TryStrike(Disk, kind, [_segmentInUse, _segmentOfNewest ?? ""], _random))
        {
            NoteRot(kind);
        }
    }

    /// <summary>
    /// Kills the process and zeroes the frames of all WAL segments before the one in use. <paramref name="withSlot"/>
    /// also zeroes one of the two on-disk copies (slots) of the term and vote. Returns false if the log is too short
    /// for the loss to be detectable.
    /// </summary>
    public bool TryLoseLog(bool withSlot)
    {
        if (_segmentOfNewest is not { } inUse || ListSegmentsBefore(inUse) is not [_, ..] older)
        {
            return false;
        }

        Kill(withPower: true);
        _cluster.Trace(this, $"loses its log{(withSlot ? " and a slot" : "")}");
        older.ForEach(static file => file.Rot(PageBytes, new byte[file.Length - PageBytes]));

        // A checkpoint may have linked these files, in which case its values are damaged too.
        NoteRot(FaultKind.LogLost);
        if (withSlot)
        {
            LoseSlot(Disk.Find($"{SimDisk.Parent(inUse)}/{StateSlots.Name}")!);
        }

        return true;
    }

    /// <summary>
    /// Kills the process and deletes the WAL segment with the newest durable frame. <paramref name="withLater"/> also
    /// deletes the preallocated ones. Returns false if no frame has been written.
    /// </summary>
    public bool TryDeleteNewestSegment(bool withLater)
    {
        if (_segmentOfNewest is not { } newest || !Disk.Exists(newest))
        {
            return false;
        }

        Kill(withPower: true);
        _cluster.Trace(this, $"loses {newest}{(withLater ? " and the later segments" : "")}");
        var folder = SimDisk.Parent(newest);
        var id = WalSegment.IdOf(Path.GetFileName(newest));
        foreach (var name in Disk.List(folder))
        {
            if (WalSegment.IdOf(name) == id || (withLater && WalSegment.IdOf(name) > id))
            {
                Disk.Delete($"{folder}/{name}");
            }
        }

        Disk.SyncDirectory(folder);
        NoteRot(FaultKind.LogLost);
        return true;
    }

    /// <summary>
    /// Restores the copy of the term and vote that <c>TryLoseLog</c> zeroed, unless the member has written a new one.
    /// It does that if a checkpoint covers the lost part of its log, because it can then start.
    /// </summary>
    public void FindSlot()
    {
        if (_lostSlot is var (file, at, content) && !file.Cached.Slice(at, PageBytes).ContainsAnyExcept((byte)0))
        {
            file.Rot(at, content);
        }

        _lostSlot = null;
    }

    /// <summary>Records that a file on this machine's disk has just been damaged.</summary>
    public void NoteRot(FaultKind kind)
    {
        _cluster.Table.Count(kind);
        _rotted.UnionWith(Disk.RottedFiles());
        _isDamaged = true;
    }

    // A segment with a damaged index is rewritten even if it has lost values, so the new file inherits that damage.
    private void NoteCopiedRot()
    {
        var probe = new StoreProbe(Member!);
        var copiesLostValues = probe.Checkpoint is { ReplacedBytes: > 0 }
            && probe.Store.Segments.Damaged.Any(file => HasRotted(file.Path) && file.Damage == SegmentDamage.Index
                && file.Values.Any(static value => value.State == RepairState.Lost));
        if (copiesLostValues)
        {
            _rotted.Add($"{probe.Folder}/{SnapshotFormat.SegmentNameOf(probe.Store.Segments.NextId - 1)}");
        }
    }

    private void LoseSlot(SimInode slots)
    {
        // The term and vote are stored in two slots. Destroy the newer one, so that the survivor may be out of date.
        var first = BinaryPrimitives.ReadUInt64LittleEndian(slots.Cached[8..]);
        var second = BinaryPrimitives.ReadUInt64LittleEndian(slots.Cached[(PageBytes + 8)..]);
        var at = first > second ? 0 : PageBytes;
        _lostSlot = (slots, at, slots.Cached.Slice(at, PageBytes).ToArray());
        slots.Rot(at, new byte[PageBytes]);
        _cluster.Table.Count(FaultKind.SlotLost);
    }

    // A node can detect the loss of a WAL segment only if a later one has a frame.
    private List<SimInode> ListSegmentsBefore(string path) =>
    [
        .. Disk.List(SimDisk.Parent(path))
            .Where(name => WalSegment.IdOf(name) < WalSegment.IdOf(Path.GetFileName(path)))
            .Select(name => Disk.Find($"{SimDisk.Parent(path)}/{name}")!),
    ];

    // After data loss, the node may exit only with an error that reports the damage.
    private bool IsForDamage(Exception fault)
    {
        for (var cause = fault; _isDamaged && cause is not null; cause = cause.InnerException)
        {
            if (cause is DamageException)
            {
                return true;
            }
        }

        return false;
    }
}
