using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Stores the bytes of log entries, for which the core keeps only headers. Records are created for proposals, copied
/// from the leader, truncated with the log, and looked up for peers, the WAL and apply. Owned by the node loop.
/// </summary>
/// <remarks>
/// Invariant: when a <see cref="Ready"/> is executed, the records end at the core's last index. Entries that the core
/// creates itself (a term's first entry, configurations) get their records here, in index order.
/// </remarks>
internal sealed class EntryRecords
{
    // The most that CopyTail copies. It runs on the node loop, so a larger copy would delay heartbeats.
    private const int TailBytesMax = 4 << 20;

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(1);

    private readonly LogArena _arena;
    private readonly CoreView _core;
    private readonly GroupId _group;
    private readonly long _idleTicks;
    private readonly long _cacheBytes;
    private LogIndex _last;
    private (LogIndex Last, long Since) _unchanged;

    public EntryRecords(GroupContext context, CoreView core)
    {
        _cacheBytes = Math.Min(context.Options.EntryCacheBytes, context.Memory.EntryCacheBytes);
        _arena = new LogArena(
            new LogArenaOptions { CacheBytes = _cacheBytes, FreeChunksMax = context.Memory.FreeEntryChunks });
        _core = core;
        _group = context.Group;
        _idleTicks = context.Options.Ticks(IdleAfter);
        _last = core.Last.Index;
    }

    /// <summary>Reports that every write up to this one is durable.</summary>
    public void Persisted(WriteId upTo) => _arena.Persisted(upTo);

    /// <summary>Reports that the apply loop has finished all batches of entries up to this batch number.</summary>
    public void AppliedBatch(ulong number) => _arena.AppliedBatch(number);

    /// <summary>
    /// Lets go of the cached records that all peers have, and of the rest once the log has stopped growing. Entries for
    /// lagging peers are then read from the WAL.
    /// </summary>
    public void Tick(long now)
    {
        _arena.Replicated = _core.SpareCatchingUp(_core.AppliedIndex, _cacheBytes);
        if (_unchanged.Last != _last)
        {
            _unchanged = (_last, now);
        }

        // Free the cached entries only if all are committed, because CopyTail reads uncommitted entries from memory.
        if (now - _unchanged.Since >= _idleTicks && _core.Commit >= _last)
        {
            _arena.Shrink();
        }
    }

    /// <summary>Encodes and stores the log entries for proposals that the Raft core has appended.</summary>
    public void Make(
        IReadOnlyList<ProposalHeader> proposals, IReadOnlyList<ReadOnlyMemory<byte>> payloads, in StepOutcome taken)
    {
        StartAt(taken.First);
        for (var i = 0; i < taken.Count; i++)
        {
            var proposal = proposals[taken.Skipped + i];
            var id = new EntryId(taken.Term, taken.First + i);
            Make(
                new EntryHeader(id, proposal.Kind, proposal.Id, proposal.Length), payloads[taken.Skipped + i].Span);
        }
    }

    /// <summary>Stores exact copies of the records received from the leader.</summary>
    public void Keep(
        IReadOnlyList<EntryHeader> entries, IReadOnlyList<ReadOnlyMemory<byte>> records, in StepOutcome taken)
    {
        StartAt(taken.First);
        for (var i = taken.Skipped; i < taken.Skipped + taken.Count; i++)
        {
            records[i].Span.CopyTo(_arena.Reserve(entries[i].Id, records[i].Length));
            _last = entries[i].Id.Index;
        }
    }

    /// <summary>
    /// Discards the stored entries that no longer match the Raft core's log after a snapshot was installed.
    /// </summary>
    public void Align()
    {
        // Either the snapshot is past all stored entries, or it has replaced a log that reached further.
        if (_core.First > _last.Next)
        {
            _arena.TruncateFrom(LogIndex.Zero.Next);
            _last = _core.First.Previous;
        }
        else if (_core.Last.Index < _last)
        {
            _arena.TruncateFrom(_core.Last.Index.Next);
            _last = _core.Last.Index;
        }
    }

    /// <summary>
    /// Encodes and stores the entries that the Raft core creates itself: a term's first entry, and configurations.
    /// </summary>
    public void MakeCoreEntries() => MakeCoreEntries(_core.Last.Index);

    /// <summary>
    /// Looks up the records of a range. Returns false, and no records, if any is no longer in memory.
    /// </summary>
    public bool TryResolve(EntryRange range, List<ReadOnlyMemory<byte>> records)
    {
        records.Clear();
        for (var index = range.First; index <= range.Last; index = index.Next)
        {
            if (!_arena.TryGet(index, out var record))
            {
                records.Clear();
                return false;
            }

            records.Add(record);
        }

        return true;
    }

    /// <summary>
    /// Copies entries, stopping at the end of the log. Returns null if they are too large or not all in memory.
    /// </summary>
    public CommittedEntry[]? CopyTail(LogIndex after, LogIndex upTo)
    {
        var tail = new List<CommittedEntry>();
        var bytes = 0L;
        for (var index = after.Next; index <= LogIndex.Min(upTo, _core.Last.Index); index = index.Next)
        {
            if (index < _core.First)
            {
                return null;
            }

            var header = _core.HeaderAt(index);
            bytes += header.Length;
            if (bytes > TailBytesMax || !_arena.TryGet(header.Id, out var record))
            {
                return null;
            }

            var payload = record.Slice(EntryRecord.PayloadOffset, record.Length - EntryRecord.Overhead).ToArray();
            tail.Add(CommittedEntries.Of(header.Id, header.Kind, payload, wantsResult: false));
        }

        return [.. tail];
    }

    /// <summary>
    /// Returns the headers and bytes of the entries in a WAL write. The bytes stay in memory until the write is
    /// durable.
    /// </summary>
    public (EntryHeader[] Headers, ReadOnlyMemory<byte>[] Records) HandToDisk(LogWrite write)
    {
        var count = write.Entries.Count;
        if (count == 0)
        {
            return ([], []);
        }

        var headers = new EntryHeader[count];
        var records = new ReadOnlyMemory<byte>[count];
        for (var i = 0; i < count; i++)
        {
            headers[i] = _core.HeaderAt(write.Entries.First + i);
            var found = _arena.TryGet(headers[i].Id, out records[i]);
            if (!found)
            {
                throw NotInMemory(headers[i].Id);
            }
        }

        _arena.HandedToDisk(write.Id, write.Entries);
        return (headers, records);

        static InvariantViolationException NotInMemory(EntryId id) =>
            new($"entry {id} is neither durable nor in memory");
    }

    /// <summary>Keeps the bytes of these entries in memory until the apply loop has finished the given batch.</summary>
    public void HandedToApply(ulong batch, EntryRange range) => _arena.HandedToApply(batch, range);

    /// <inheritdoc/>
    public override string ToString() => $"records up to {_last}, core up to {_core.Last}";

    // Prepares to append at this index, discarding any records at or after it.
    private void StartAt(LogIndex first)
    {
        if (first <= _last)
        {
            _arena.TruncateFrom(first);
            _last = first.Previous;
        }

        MakeCoreEntries(first.Previous);
    }

    private void MakeCoreEntries(LogIndex upTo)
    {
        while (_last < upTo)
        {
            var header = _core.HeaderAt(_last.Next);
            Invariant.Holds(
                header.Kind is EntryKind.Noop or EntryKind.ConfigChange,
                $"entry {header.Id} of kind {header.Kind} has no payload");
            Make(header, header.Kind == EntryKind.Noop ? [] : _core.ConfigAt(header.Id.Index).Config.ToBytes());
        }
    }

    private void Make(in EntryHeader header, ReadOnlySpan<byte> payload)
    {
        EntryRecord.Write(_arena.Reserve(header.Id, header.Length), _group, header, payload);
        _last = header.Id.Index;
    }
}
