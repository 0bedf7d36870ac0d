using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Tests.Salvage;

/// <summary>Writes a data directory as a node would, with tiny files and without threads.</summary>
internal sealed class StoppedNode : IApplySink
{
    private static readonly WalOptions Log = new() { SegmentBytes = 32 << 10, SpareSegmentsMax = 0 };

    private readonly DataDirectory _directory;
    private readonly ClusterConfig _config;
    private readonly Wal _wal;
    private readonly GroupLog _log;
    private readonly CheckpointStore _store;
    private readonly StateMachine _machine;
    private EntryId _last = NodeStarter.FirstId;
    private (ulong Term, NodeId For) _vote;

    public StoppedNode(IFileSystem files, string path)
    {
        MemberInfo[] members = [new(new NodeId(1), "n1", ["http://127.0.0.1:1"])];
        _config = NodeStarter.FirstConfig(members);
        _directory = DataDirectory.Create(
            files, path, new DirectoryIdentity(42, new NodeId(1), 7, "n1"),
            new DirectoryStart { Log = Log, FirstFrame = NodeStarter.FirstEntry(members) });
        _directory.NotePeer(new PeerNote(new NodeId(2), 8));
        _wal = _directory.OpenLog(Log);
        _log = _wal.OpenGroup(GroupId.First);
        _store = new CheckpointStore(_directory.OpenSnapshots(), new() { SegmentBytes = 6000 }, valueCacheBytes: 0);
        _machine = new StateMachine(_store.StateOptions);
        Apply(EntryKind.ConfigChange, _config.ToBytes());
        Write(new FeatureLevelCommand(FeatureLevels.Latest));
    }

    /// <summary>The Raft term given to entries that are written from now on.</summary>
    public ulong Term { get; set; } = 2;

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static PutCommand Put(string key, string value) => new(Bytes(key), Bytes(value));

    public static TxnCommand PutIf(string compared, CompareRelation relation, string operand, PutCommand put) => new(
        [new TxnCompare(Bytes(compared), default, CompareTarget.Value, relation, Value: Bytes(operand))],
        [new TxnOperation.Put(put)], []);

    /// <summary>Commits commands in one WAL frame.</summary>
    public StoppedNode Write(params Command[] commands) => Append(commands, isCommitted: true);

    /// <summary>
    /// Appends commands to the WAL without committing them, then increments the term. The next write reuses their log
    /// indexes, which simulates a new leader overwriting uncommitted entries.
    /// </summary>
    public StoppedNode WriteUncommitted(params Command[] commands)
    {
        var committed = _last;
        Append(commands, isCommitted: false);
        (_last, Term) = (committed, Term + 1);
        return this;
    }

    /// <summary>Takes a checkpoint.</summary>
    /// <param name="isOnlyCopy">Whether to delete all checkpoints and log segments older than this checkpoint.</param>
    /// <param name="rewrites">Whether to rewrite the segments that hold compacted versions.</param>
    public StoppedNode Checkpoint(bool isOnlyCopy = true, bool rewrites = false)
    {
        while (rewrites && _machine.CompactStep(1 << 20))
        {
        }

        // Only whole log segments can be deleted, so write filler entries until a new segment starts.
        for (var frame = 0; isOnlyCopy && frame < Log.SegmentBytes / 4096; frame++)
        {
            Write(new FeatureLevelCommand(1));
        }

        using var checkpoint = _machine.BeginCheckpoint(rewrites);
        while (checkpoint.Root is null)
        {
            checkpoint.Step(1 << 20);
        }

        _store.Save(new SnapshotMetadata(_last, NodeStarter.FirstId.Index, _config), checkpoint.Root);
        _machine.Adopt(checkpoint);
        if (isOnlyCopy)
        {
            _store.Retain(1, _last.Index);
            _log.TrimPrefix(_last.Index);
        }

        return this;
    }

    /// <summary>Writes a seal, as a node does when it goes idle.</summary>
    public StoppedNode Seal()
    {
        Pump();
        Assert.True(_wal.TrySeal(out var seal));
        return WriteFrame(seal!);
    }

    /// <summary>Votes for itself in a new term.</summary>
    public StoppedNode Vote()
    {
        Term++;
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(Term << 32), new HardState(new Term(Term), new NodeId(1)));
        batch.CommitHint = _last.Index;
        _vote = (Term, new NodeId(1));
        Pump();
        Assert.True(_wal.TryFrame([batch], out var write));
        return WriteFrame(write!);
    }

    /// <summary>Closes the data directory and returns every key version in the store.</summary>
    public List<KeyVersion> Stop(bool seals = true)
    {
        Pump();
        if (seals && _wal.TrySeal(out var seal))
        {
            DiskWrite.Run(seal!);
        }

        using (_directory)
        using (_wal)
        using (_machine)
        using (var view = _machine.OpenView())
        {
            return [.. view.ReadVersions()];
        }
    }

    void IApplySink.Completed(int ordinal, ApplyResult result) => Assert.Equal(ApplyError.None, result.Error);

    private StoppedNode Append(Command[] commands, bool isCommitted)
    {
        var batch = new WalBatch(GroupId.First);
        var vote = _vote.Term == Term ? _vote.For : NodeId.None;
        batch.Begin(new WriteId(_last.Index.Value + (Term << 32)), new HardState(new Term(Term), vote));
        batch.CommitHint = _last.Index;
        foreach (var command in commands)
        {
            var stamp = new Stamp(1_800_000_000_000 + (long)_last.Index.Value, AuthorKind.User, "bob"u8);
            var payload = CommandCodec.ToBytes(command, default, command is FeatureLevelCommand ? default : stamp);
            _last = new EntryId(new Term(Term), _last.Index.Next);
            var record = new byte[EntryRecord.SizeOf(payload.Length)];
            var header = new EntryHeader(_last, EntryKind.Command, ProposalId.None, record.Length);
            EntryRecord.Write(record, GroupId.First, header, payload);
            batch.Add(header, record);
            if (isCommitted)
            {
                Apply(EntryKind.Command, payload);
            }
        }

        Pump();
        if (!_wal.TryFrame([batch], out var write))
        {
            // The frame needs a larger file than the prepared ones.
            Pump();
            Assert.True(_wal.TryFrame([batch], out write));
        }

        return WriteFrame(write!);
    }

    private StoppedNode WriteFrame(DiskWrite write)
    {
        DiskWrite.Run(write);
        _wal.Written(write);
        return this;
    }

    private void Apply(EntryKind kind, byte[] payload) =>
        _machine.ApplyBatch([CommittedEntries.Of(_last, kind, payload, wantsResult: true)], this);

    private void Pump()
    {
        while (_wal.PumpBackground())
        {
        }
    }
}
