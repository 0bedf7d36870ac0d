using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <content>Handles read errors and damaged values, and serves intact copies in place of those values.</content>
internal sealed partial class SegmentFile
{
    private const int BlockBytes = 4096;

    [ThreadStatic]
    private static bool _waitsForRepair;

    private SegmentFaults? _faults;
    private volatile BadBlock? _badBlock;

    /// <summary>The damage that is known; null if there is none.</summary>
    public SegmentFaults? Faults => Volatile.Read(ref _faults);

    /// <inheritdoc/>
    public SegmentDamage Damage => Faults?.Damage ?? SegmentDamage.None;

    /// <summary>
    /// From now on, a read on this thread that finds a damaged value waits for its repair. Call it only on threads that
    /// are dedicated to slow reads.
    /// </summary>
    public static void WaitForRepairsOnThisThread() => _waitsForRepair = true;

    /// <inheritdoc/>
    public byte[]? FindCopy(int offset) => Faults?.Find(offset)?.Copy;

    /// <summary>Serves reads of a damaged value from a verified copy that an offline tool has found.</summary>
    public void UseCopy(int offset, ValueId id, byte[] copy)
    {
        var value = new DamagedValue(id, $"a value of revision {id.Revision}");
        value.Become(RepairState.Recovered, copy);

        // The tool has verified the whole file, so the limit on values that are recorded before a scan does not apply.
        var faults = EnsureFaults();
        faults.BeginScan();
        faults.AddValue(offset, value);
    }

    /// <inheritdoc/>
    public bool IsLost(int offset, ValueId value)
    {
        if (!store.HasNoPeers)
        {
            return Faults?.Find(offset)?.State == RepairState.Lost;
        }

        var bytes = new byte[value.Length];
        return !value.Matches(bytes.AsSpan(0, Read(offset, bytes)));
    }

    /// <inheritdoc/>
    public byte[] Recover(int offset, in SegmentRow row)
    {
        var name = SegmentReader.Describe(row);
        var error = FindReadError(offset, offset + row.ValueLength);
        var what = error is null ? $"checksum mismatch in {name}" : $"{name} cannot be read ({error.Message})";
        var (source, at, _) = Locate(offset, row.ValueLength);
        if (Link is not null)
        {
            what += $" (stored at offset {at} of {Path.GetFileName(source.Path)})";
        }

        var faults = EnsureFaults();

        // Each damaged value is recorded for repair once, but only a file's first one is logged.
        if (faults.Find(offset) is null)
        {
            var isFirst = faults.AddValue(offset, new DamagedValue(ValueId.Of(row), name));
            store.Report(faults, isFirst ? new StorageFact.SegmentDamaged(faults.Path, what, IsValue: true) : null);
        }

        // Burst.IsOpen means that this thread is handling an I/O event, and may be running the node loop. That loop
        // must not block, so do not wait for the repair then.
        if (_waitsForRepair && !Burst.IsOpen && !BlockingReads.AreForbidden)
        {
            faults.Find(offset)?.WaitForRepair();
        }

        return FindCopy(offset) ?? throw new DamageException(faults.Path, offset, what, error);
    }

    /// <inheritdoc/>
    public byte[]? ReadLost(int offset, int length)
    {
        if (Faults?.Find(offset)?.State != RepairState.Lost)
        {
            return null;
        }

        var bytes = new byte[length];
        var end = offset + Read(offset, bytes);

        // A short read is final only at the end of the file or at a bad block. Any other failure may be transient.
        var isFinal = end == offset + length || end >= Length || IsBadBlock(end);
        return isFinal ? bytes : null;
    }

    /// <inheritdoc/>
    public Exception IndexDamaged(long offset, string what)
    {
        var faults = EnsureFaults();
        var bad = _badBlock;
        var error = FindReadError(offset, long.MaxValue);
        if (error is not null)
        {
            what = $"its index cannot be read ({error.Message})";
        }

        if (faults.AddIndex())
        {
            store.Report(faults, new StorageFact.SegmentDamaged(faults.Path, what, IsValue: false));
        }

        // An inner exception marks the damage as possibly transient, so a confirmed bad block gets none.
        var isPermanent = bad is not null && IsBadBlock(bad.Offset);
        return new DamageException(faults.Path, offset, what, isPermanent ? null : error);
    }

    private SegmentFaults EnsureFaults() =>
        LazyInitializer.EnsureInitialized(ref _faults, () => new SegmentFaults(id, file.Path));

    // Repeats a failed read one disk block at a time, so that only the values in the bad block are lost. Returns the
    // number of bytes read before that block.
    private int ReadUpToBadBlock(long offset, Span<byte> target)
    {
        var done = 0;
        try
        {
            for (var read = -1; read != 0 && done < target.Length; done += read)
            {
                var (source, at, length) = Locate(offset + done, target.Length - done);
                read = source.Read(at, target.Slice(done, Math.Min(length, BlockBytes - (int)(at % BlockBytes))));
            }
        }
        catch (StorageException fault)
        {
            // Round down to the start of the block, except in a linked segment, whose offsets are not file offsets.
            var failedAt = offset + done;
            _badBlock = new BadBlock(Link is null ? failedAt & -BlockBytes : failedAt, fault);
        }

        return done;
    }

    private StorageException? FindReadError(long start, long end) =>
        _badBlock is { } bad && bad.Offset < end && bad.Offset + BlockBytes > start ? bad.Error : null;

    // A whole disk may fail briefly, so a block counts as bad only if another part of the file is readable meanwhile.
    private bool IsBadBlock(long offset)
    {
        var (source, start, _) = Locate(offset, 1);

        // Compare with the first byte. If that is in the suspect block, use the first linked byte, or else the last
        // byte.
        var isInFirstBlock = source == file && start < BlockBytes;
        var other = isInFirstBlock ? (Link?.Map.FirstOffset ?? Length - 1) : 0;
        return CanRead(other) && !CanRead(offset) && CanRead(other);

        bool CanRead(long at) => Read(at, stackalloc byte[1]) == 1;
    }

    private sealed record BadBlock(long Offset, StorageException Error);
}
