using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Recovery;

/// <summary>
/// Builds the data directory of one of the voters n1, n2 and n3. Entry 1, in term 1, is their configuration, and the
/// test supplies the rest.
/// </summary>
internal sealed class LeftDirectory(int number)
{
    public static readonly UInt128 Cluster = new(4, 2);
    private readonly List<(ulong Term, EntryKind Kind, byte[] Payload)> _entries =
        [(1, EntryKind.ConfigChange, Voters(1, 2, 3).ToBytes())];

    public string Path => $"/data/n{number}";

    public DirectoryIdentity Identity { get; init; } =
        new(Cluster, new NodeId((ulong)number), DirectoryOf(number), $"n{number}");

    /// <summary>The highest index that this member knows to be committed.</summary>
    public ulong Commit { get; init; }

    /// <summary>The member's current term, which is at least the term of its last entry.</summary>
    public ulong Term { get; init; }

    /// <summary>The snapshot's last index. The log starts after it.</summary>
    public int SnapshotAt { get; init; }

    /// <summary>The peers whose directory ids this member has recorded.</summary>
    public IReadOnlyList<PeerNote> Met { get; init; } = [];

    /// <summary>
    /// If set, the member once lost its log, and this is the highest entry that the lost log may have held. The entries
    /// in this directory were received after that loss.
    /// </summary>
    public EntryId? LastHeld { get; init; }

    public static UInt128 DirectoryOf(int number) => (UInt128)(ulong)number << 64;

    public static ClusterConfig Voters(params int[] numbers) => ConfigOf(numbers, learners: [], removed: []);

    public static ClusterConfig ConfigOf(int[] voters, int[] learners, int[] removed)
    {
        var roster = new Roster(
            voters.Concat(learners).Select(at => new MemberInfo(new NodeId((ulong)at), $"n{at}", [UrlOf(at)])),
            removed.Select(at => new NodeId((ulong)at)));
        return new ClusterConfig(
            voters.Select(at => new NodeId((ulong)at)), learners: learners.Select(at => new NodeId((ulong)at)),
            attachment: roster.ToBytes());
    }

    public static string UrlOf(int number) => $"http://n{number}:2380";

    /// <summary>Appends one put entry for each given term. The entry at log index N writes the key "kN".</summary>
    public LeftDirectory Puts(params ulong[] terms)
    {
        foreach (var term in terms)
        {
            var key = Encoding.UTF8.GetBytes($"k{_entries.Count + 1}");
            _entries.Add((term, EntryKind.Command, CommandCodec.ToBytes(new PutCommand(key, "v"u8.ToArray()))));
        }

        return this;
    }

    /// <summary>Appends a log entry that changes the cluster configuration.</summary>
    public LeftDirectory Config(ulong term, ClusterConfig config)
    {
        _entries.Add((term, EntryKind.ConfigChange, config.ToBytes()));
        return this;
    }

    /// <summary>Adds an entry that only a newer release can decode.</summary>
    public LeftDirectory FromTheFuture(ulong term)
    {
        _entries.Add((term, EntryKind.Command, [255, 255, 255]));
        return this;
    }

    /// <summary>Writes the directory to a file system.</summary>
    public LeftDirectory On(IFileSystem files)
    {
        files.CreateDirectory("/data");
        var start = new DirectoryStart
        {
            Log = new WalOptions { SegmentBytes = 16 * 1024 },
            FirstFrame = Frame(),
            WriteSnapshot = SnapshotAt > 0 ? WriteSnapshot : null,
        };
        using var directory = DataDirectory.Create(files, Path, Identity, start);
        foreach (var note in Met)
        {
            directory.NotePeer(note);
        }

        if (LastHeld is { } held)
        {
            var remains = new LogRemains(default, held, Config: null);
            directory.BeginAgain(remains, new DamageException(Path, 0, "a test says so"), start.Log);
            using var wal = directory.OpenLog(start.Log);
            wal.OpenGroup(GroupId.First);
            while (wal.PumpBackground())
            {
            }

            Assert.True(wal.TryFrame([Frame()], out var write));
            DiskWrite.Run(write!);
        }

        return this;
    }

    public DirectorySurvey Survey(IFileSystem files)
    {
        using var directory = DataDirectory.Open(files, Path);
        return DirectorySurvey.Read(directory);
    }

    private WalBatch Frame()
    {
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), new HardState(new Term(Math.Max(Term, _entries[^1].Term)), NodeId.None));
        if (SnapshotAt > 0)
        {
            batch.AddInstall(Snapshot(), keepSuffix: false);
        }

        for (var at = SnapshotAt; at < _entries.Count; at++)
        {
            var (_, kind, payload) = _entries[at];
            var record = new byte[EntryRecord.SizeOf(payload.Length)];
            var header = new EntryHeader(IdOf(at), kind, ProposalId.None, record.Length);
            EntryRecord.Write(record, GroupId.First, header, payload);
            batch.Add(header, record);
        }

        batch.CommitHint = new LogIndex(Commit);
        return batch;
    }

    private EntryId IdOf(int at) => new(new Term(_entries[at].Term), new LogIndex((ulong)at + 1));

    private SnapshotMetadata Snapshot()
    {
        var at = _entries.FindLastIndex(SnapshotAt - 1, entry => entry.Kind == EntryKind.ConfigChange);
        Assert.True(ClusterConfig.TryRead(_entries[at].Payload, out var config));
        return new SnapshotMetadata(IdOf(SnapshotAt - 1), IdOf(at).Index, config);
    }

    private void WriteSnapshot(SnapshotDirectory snapshots)
    {
        using var machine = new StateMachine(new StateMachineOptions());
        var replay = new LogReplay(machine);
        for (var at = 0; at < SnapshotAt; at++)
        {
            replay.Apply(IdOf(at), _entries[at].Kind, _entries[at].Payload);
        }

        using var state = machine.BeginSnapshot();
        using var writer = snapshots.Create(Snapshot());
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        while (state.WriteNext(buffer, 1024))
        {
            writer.Append(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }

        writer.Complete();
    }
}
