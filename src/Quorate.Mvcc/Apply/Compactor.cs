using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// Reclaims memory after a compaction. It copies the versions that are still readable out of adjacent, sparsely used
/// memory chunks into one new chunk. This work is local to the member: it affects no response, hash or snapshot, and no
/// log entry waits for it.
/// </summary>
/// <remarks>
/// Moving a record updates its neighbors in the key's version chain, which changes what older views can reach. So
/// chunks visible to an open view from before the compaction are skipped. All other chunks are only read at or above
/// each key's floor (the revision that the key is compacted to). Floors never fall, and do not change while a run of
/// chunks is being rewritten, so a kept record above its floor never links to a discarded one.
/// </remarks>
internal sealed unsafe class Compactor(KvTable table)
{
    // Limits the total size of the memory chunks that are merged into one, as a multiple of the chunk size.
    private const int RunChunksMax = 4;

    // A chunk of at most a quarter of the normal size is worth merging even if all its records survive.
    private const int SmallChunkDivisor = 4;

    // A chunk is examined if half of it may be garbage, and rewritten if a quarter is. A thorough pass copies more, to
    // leave less than a sixteenth.
    private const int SparseDivisor = 2, GarbageDivisor = 4, ThoroughDivisor = 16;

    private const int BetweenPasses = -1;

    private readonly RevisionLog _log = table.Log;
    private (HistoryFloors Floors, long Batch)? _pendingFloors;

    // History below _floors (the compact revision of each key range) is being reclaimed. _floorsBatch is the number of
    // the write batch that set these floors. Read views of that batch or a later one never read the reclaimed history.
    private HistoryFloors _floors = HistoryFloors.None;
    private long _floorsBatch;

    // A pass examines the memory chunks in order. _at is the index of the next chunk, or BetweenPasses. The pass
    // skips chunks that read views from before the compaction still use. _blockingView identifies the newest of those
    // views by its write batch number.
    private int _at = BetweenPasses;
    private long _blockingView;
    private bool _wantsPass;
    private bool _isThorough;

    // A run is a sequence of adjacent sparse chunks that are merged into one. _runParts counts the chunks still to be
    // copied, and _target receives their surviving records.
    private int _runParts;
    private RecordChunk? _target;
    private volatile bool _isPassPending;
    private volatile bool _mayFreeMore;

    /// <summary>
    /// Whether the compactor has yet to finish a pass over the memory chunks since the last compaction. A pass counts
    /// as finished even if it skipped chunks that open read views still use. Thread-safe.
    /// </summary>
    public bool IsPassPending => _isPassPending;

    /// <summary>Whether no thorough pass has covered all chunks since the last compaction. Thread-safe.</summary>
    public bool MayFreeMore => _mayFreeMore;

    /// <summary>The floors below which records may have been dropped.</summary>
    public HistoryFloors Reclaimed => _floors.Compact > 0 ? _floors : HistoryFloors.None;

    /// <summary>
    /// Records that write batch <paramref name="batch"/> raised the floors (the compact revisions of key ranges). Read
    /// views of earlier batches may still read the history below the new floors.
    /// </summary>
    public void Note(HistoryFloors floors, long batch)
    {
        _pendingFloors = (floors, batch);
        _isPassPending = true;
        _mayFreeMore = true;
    }

    /// <summary>Also rewrites the chunks that are mostly live, until <see cref="MayFreeMore"/> is false.</summary>
    public void BeThorough()
    {
        if (_mayFreeMore && !_isThorough)
        {
            _isThorough = true;
            _wantsPass = true;
        }
    }

    /// <summary>
    /// Scans or rewrites about <paramref name="bytesMax"/> bytes of records. If it returns true, something changed and
    /// the caller must publish a <see cref="StoreRoot"/> for <paramref name="batch"/>.
    /// </summary>
    /// <param name="bytesMax">The byte budget of this step.</param>
    /// <param name="batch">The number of the write batch that this step belongs to.</param>
    /// <param name="pins">The numbers of the write batches that open views are reading, ascending.</param>
    public bool Step(int bytesMax, long batch, List<long> pins)
    {
        if (_runParts == 0 && !(HasWork(pins) && TryFindRun(bytesMax, pins)))
        {
            return false;
        }

        table.BeginBatch(batch);
        Rewrite(bytesMax);
        return true;
    }

    /// <summary>Whether calling <c>Step</c> now would do any work.</summary>
    public bool HasWork(List<long> pins) =>
        _at != BetweenPasses || _wantsPass || _pendingFloors is not null
            || NewestBefore(_floorsBatch, pins) < _blockingView;

    private static long NewestBefore(long batch, List<long> pins)
    {
        var newest = 0L;
        foreach (var pin in pins)
        {
            newest = pin < batch ? pin : newest;
        }

        return newest;
    }

    // Continues the pass, or begins one, until it finds chunks to merge or has examined about bytesMax bytes.
    private bool TryFindRun(int bytesMax, List<long> pins)
    {
        // Adopt the floors of the latest compaction here, because they must not change while a run is rewritten.
        if (_pendingFloors is { } pending)
        {
            (_floors, _floorsBatch) = pending;
            _pendingFloors = null;
            _wantsPass = true;
        }

        if (_at == BetweenPasses)
        {
            _at = 0;
            _blockingView = 0;
            _wantsPass = false;
        }

        // `pins` has the write batch numbers of the open read views, and _floorsBatch is the batch of the compaction.
        var newestOldView = NewestBefore(_floorsBatch, pins);
        for (var examined = 0L; examined < bytesMax; _at++)
        {
            // End the pass before the last chunk, because that chunk is still being written.
            if (_at >= _log.Count - 1)
            {
                _at = BetweenPasses;

                // A compaction that arrived during this pass needs another one.
                _isPassPending = _wantsPass;
                if (_isThorough && !_wantsPass && _blockingView == 0)
                {
                    _isThorough = false;
                    _mayFreeMore = false;
                }

                return false;
            }

            if (_log[_at].Chunk.BornIn <= newestOldView)
            {
                // A view from before the compaction may still read this chunk, so leave it for a later pass.
                _blockingView = Math.Max(_blockingView, newestOldView);
                examined += CountHeld(_log[_at]);
                continue;
            }

            _log.SetHeld(_log[_at].Chunk, 0);
            if (TryBeginRun(ref examined))
            {
                return true;
            }
        }

        return false;
    }

    // Counts the compacted records of a skipped chunk as held by a view. Returns the bytes examined, at least 1.
    private long CountHeld(in ChunkPart part)
    {
        if (part.Chunk.ReclaimableBytes == part.Chunk.HeldBytes)
        {
            return 1;
        }

        _log.SetHeld(part.Chunk, part.Bytes - KeptBytes(part));
        return part.Bytes;
    }

    private bool IsSparse(in ChunkPart part)
    {
        var mayFreeEnough = part.Chunk.ReclaimableBytes * (_isThorough ? ThoroughDivisor : SparseDivisor) >= part.Bytes;
        return mayFreeEnough || part.Bytes <= _log.ChunkBytes / SmallChunkDivisor;
    }

    // Tries to start a run: adjacent sparse chunks whose surviving records fit in one new chunk.
    private bool TryBeginRun(ref long examined)
    {
        var count = 0;
        var usedBytes = 0L;
        var keptBytes = 0L;
        for (var at = _at; at < _log.Count - 1 && IsSparse(_log[at]); at++)
        {
            var used = _log[at].Bytes;

            // Neither size limit applies to the first chunk, or an oversized chunk could never be reclaimed.
            if (count > 0 && usedBytes + used > (long)_log.ChunkBytes * RunChunksMax)
            {
                break;
            }

            var kept = KeptBytes(_log[at]);
            examined += used;
            if (count > 0 && keptBytes + kept > _log.ChunkBytes)
            {
                break;
            }

            count++;
            usedBytes += used;
            keptBytes += kept;
        }

        examined++;

        // Copying is worthwhile only if it frees enough memory or reduces the number of small chunks.
        var freesEnough = (usedBytes - keptBytes) * (_isThorough ? ThoroughDivisor : GarbageDivisor) >= usedBytes;
        var joinsSmall = count > 1 && usedBytes <= _log.ChunkBytes / 2;
        if (count == 0 || (!freesEnough && !joinsSmall))
        {
            return false;
        }

        _runParts = count;
        _target = keptBytes > 0 ? _log.Chunks.Open((int)keptBytes, _log[_at].Chunk.BornIn) : null;
        return true;
    }

    private long KeptBytes(in ChunkPart part)
    {
        var kept = 0L;
        for (var offset = part.Start; offset < part.End;)
        {
            var record = (Record*)(part.Chunk.Address + offset);
            kept += _floors.Keeps(record) ? record->Bytes : 0;
            offset += record->Bytes;
        }

        return kept;
    }

    // Copies more surviving records from the chunks being merged to the new chunk, _target. Once the new chunk has
    // records, it is inserted in the revision log, just before the chunks that remain to be copied.
    private void Rewrite(int bytesMax)
    {
        // If an earlier step has inserted _target, it is at _at and the remaining chunks follow it.
        var targetParts = _target is { Used: > 0 } ? 1 : 0;
        var replacements = new List<ChunkPart>();
        var taken = 0;
        var bytesLeft = bytesMax;
        while (taken < _runParts && bytesLeft > 0)
        {
            var part = _log[_at + targetParts + taken];
            taken++;
            var rest = part with { Start = RewritePart(part, ref bytesLeft) };
            if (rest.Bytes > 0)
            {
                // The budget ran out inside this chunk. Its remainder stays in the log for the next step.
                replacements.Add(rest);
            }
            else
            {
                _log.Retire(part.Chunk);
            }
        }

        var finishedParts = taken - replacements.Count;
        _runParts -= finishedParts;
        if (_target is { Used: > 0 })
        {
            replacements.Insert(0, new ChunkPart(_target, 0, _target.Used));
        }

        _log.Replace(_at, targetParts + taken, CollectionsMarshal.AsSpan(replacements));
        if (_runParts == 0)
        {
            StoreInvariant.Holds(
                _target is null || _target.Used == _target.Capacity,
                $"compaction moved {_target!.Used} bytes into a chunk that was sized for {_target.Capacity}");

            // Resume the pass after the new chunk. There is none if no record survived.
            _at += _target is null ? 0 : 1;
            _target = null;
        }
    }

    // Copies surviving records until the byte budget runs out. Returns the offset of the first unprocessed record.
    private int RewritePart(in ChunkPart part, ref int bytesLeft)
    {
        var offset = part.Start;
        while (offset < part.End && bytesLeft > 0)
        {
            var record = (Record*)(part.Chunk.Address + offset);
            offset += record->Bytes;
            bytesLeft -= record->Bytes;
            if (_floors.Keeps(record))
            {
                if (_target is null)
                {
                    throw NoTarget(record->ModRevision);
                }

                Move(record, _target);
            }
            else
            {
                Forget(record);
            }
        }

        return offset;

        static StoreInvariantException NoTarget(long revision) =>
            new($"compaction has no target chunk for a live record of revision {revision}");
    }

    private void Move(Record* record, RecordChunk target)
    {
        var bytes = record->Bytes;
        var offset = target.Take(bytes);
        var position = target.Position + (ulong)offset;
        var moved = (Record*)(target.Address + offset);
        Buffer.MemoryCopy(record, moved, bytes, bytes);

        if (record->ModRevision <= _floors.Of(Record.Key(record)))
        {
            // The key's versions before this one are compacted and may have been freed, so unlink them.
            moved->Previous = 0;
        }
        else if (record->Previous != 0)
        {
            _log.Chunks.At(record->Previous)->Successor = position;
        }

        // Redirect what points to the record: the key's next version if there is one, and otherwise the index.
        if (record->SupersededAt != 0)
        {
            Volatile.Write(ref _log.Chunks.At(record->Successor)->Previous, position);
        }
        else
        {
            table.Index.Upsert(Record.Key(moved), position | (record->IsTombstone ? KeyIndex.TombstoneBit : 0));
        }

        if (record->SupersededAt != 0 || record->IsTombstone)
        {
            // A later compaction may free this record.
            target.ReclaimableBytes += bytes;
        }
    }

    // Removes any reference to a record that compaction drops. This is needed only for a tombstone, to which the index
    // or the key's next version may still point. Any other dropped record was superseded at or before its key's compact
    // revision, so no surviving record points to it.
    private void Forget(Record* record)
    {
        if (record->SupersededAt == 0)
        {
            table.Index.Remove(Record.Key(record));
        }
        else if (record->SupersededAt > _floors.Of(Record.Key(record)))
        {
            Volatile.Write(ref _log.Chunks.At(record->Successor)->Previous, 0);
        }
    }
}
