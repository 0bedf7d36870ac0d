using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// One group's access to the WAL. It queues the core's writes, and holds the responses that must wait for an fsync. It
/// sends them directly from the write's completion, before the node loop is notified.
/// </summary>
/// <remarks>
/// Invariant: a held message is sent only after all writes that it depends on are durable. No other component has the
/// message, so none can send it early. Guarded by the lock of the <see cref="LogWriter"/>.
/// </remarks>
internal sealed class GroupWriter(LogWriter writer, GroupLog log, IHeldSender sender, Inbox inbox, int sealTicks)
{
    private const long BatchBytesMax = 1024 * 1024;
    private readonly Queue<PendingWrite> _waiting = new();
    private readonly HeldMessages _held = new();
    private readonly List<Message> _released = [];
    private readonly WalBatch _batch = new(log.Id);
    private WriteId _persisted;
    private int _idleTicks;

    public GroupId Group => log.Id;

    /// <summary>
    /// The group's part of the WAL. It provides the state recovered at startup, and reads durable entries.
    /// </summary>
    public GroupLog Log => log;

    /// <summary>The inbox that is notified of durable writes.</summary>
    public Inbox Inbox => inbox;

    /// <inheritdoc cref="LogWriter.Syncs"/>
    public long Syncs => writer.Syncs;

    /// <inheritdoc cref="LogWriter.NoSpace"/>
    public bool NoSpace => writer.NoSpace;

    /// <summary>Whether the group has written nothing for a while.</summary>
    internal bool IsIdle => _idleTicks >= sealTicks;

    /// <summary>Whether a write is queued or in progress. The caller holds the lock.</summary>
    internal bool HasWrites => _waiting.Count > 0 || !_batch.IsEmpty;

    /// <summary>Queues a write. Its records must not change until it is durable.</summary>
    public void Enqueue(LogWrite write, EntryHeader[] headers, ReadOnlyMemory<byte>[] records, LogIndex commit)
    {
        lock (writer.Gate)
        {
            _waiting.Enqueue(new PendingWrite(write, headers, records, commit));
            writer.TryStart();
        }
    }

    /// <summary>Keeps messages until every write up to <paramref name="until"/> is durable.</summary>
    public void Hold(IReadOnlyList<Message> messages, WriteId until)
    {
        lock (writer.Gate)
        {
            foreach (var message in messages)
            {
                _held.Add(message, until);
            }

            Release();
        }
    }

    /// <summary>
    /// Updates the commit index that the WAL stores. If the log is idle, this may append an empty frame. That frame
    /// proves that the previous write completed, so later damage to that write is not mistaken for a torn write.
    /// </summary>
    public void Tick(LogIndex commit)
    {
        lock (writer.Gate)
        {
            log.CommitHint = commit;
            _idleTicks = HasWrites ? 0 : _idleTicks + 1;
            writer.Tick();
        }
    }

    /// <summary>Allows the log to drop the entries up to this index, which are in a durable snapshot.</summary>
    public void TrimPrefix(LogIndex upTo)
    {
        lock (writer.Gate)
        {
            log.TrimPrefix(upTo);
        }
    }

    /// <summary>
    /// Collects this Raft group's queued writes for the next WAL frame. The caller holds the <c>LogWriter</c>'s lock.
    /// </summary>
    /// <param name="preferredBytesMax">Further writes are added only while the batch stays within this size.</param>
    internal WalBatch FillBatch(long preferredBytesMax)
    {
        // The batch may still hold writes that failed because the disk was full. Add the newer writes to them.
        while (_batch.Bytes < BatchBytesMax && _waiting.TryPeek(out var pending))
        {
            if (!_batch.IsEmpty && _batch.Bytes + pending.Bytes > preferredBytesMax)
            {
                break;
            }

            Merge(_waiting.Dequeue());
        }

        return _batch;
    }

    /// <summary>
    /// Sends the messages that waited for the batch, which is now durable. The caller holds the lock.
    /// </summary>
    internal void Persisted(WriteId upTo)
    {
        _batch.Clear();
        _idleTicks = 0;
        _persisted = upTo > _persisted ? upTo : _persisted;
        Release();
    }

    private void Merge(in PendingWrite pending)
    {
        var (write, headers, records, commit) = pending;
        _batch.Begin(write.Id, write.HardState);
        if (write.Install is { } snapshot)
        {
            _batch.AddInstall(snapshot, write.KeepSuffix);
        }

        for (var i = 0; i < records.Length; i++)
        {
            _batch.Add(headers[i], records[i]);
        }

        _batch.CommitHint = commit;
    }

    private void Release()
    {
        _held.Release(_persisted, _released);
        if (_released.Count > 0)
        {
            sender.SendHeld(_released);
            _released.Clear();
        }
    }

    private readonly record struct PendingWrite(
        LogWrite Write, EntryHeader[] Headers, ReadOnlyMemory<byte>[] Records, LogIndex Commit)
    {
        public long Bytes
        {
            get
            {
                var bytes = 0L;
                foreach (var record in Records)
                {
                    bytes += record.Length;
                }

                return bytes;
            }
        }
    }
}

/// <summary>Sends the messages that were waiting for an fsync.</summary>
internal interface IHeldSender
{
    /// <summary>Sends the messages immediately, in order.</summary>
    void SendHeld(IReadOnlyList<Message> messages);
}
