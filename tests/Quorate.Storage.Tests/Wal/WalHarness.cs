using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>A log on an in-memory disk, with a reference model of its content.</summary>
public sealed class WalHarness
{
    public const string Directory = "data/wal";

    public static readonly LogIdentity Identity = new(new UInt128(1, 2), new NodeId(3), new UInt128(4, 5));

    private readonly WalOptions _options;
    private ulong _writes;

    public WalHarness(
        int segmentBytes = 4096, int spares = 1, CrashingFileSystem? disk = null, int ahead = 1,
        bool wholePages = false)
    {
        // By default, WAL writes are not padded to whole pages, so tests cover more cases in fewer bytes. Whole-page
        // writes have their own tests.
        _options = new WalOptions
        {
            SegmentBytes = segmentBytes,
            ZeroBytesPerStep = wholePages ? 16_384 : 2048,
            SpareSegmentsMax = spares,
            SegmentsAhead = ahead,
            WholePages = wholePages,
        };
        Disk = disk ?? new CrashingFileSystem();
        Wal = Wal.Open(_options, new AllocatingDisk(this), Directory, Identity);
        Group = Wal.OpenGroup(GroupId.First);
        Model = LogModel.Of(Group.Recovered, Group.Store);
    }

    public CrashingFileSystem Disk { get; }

    /// <summary>Whether the disk rejects the allocation of a linkable segment.</summary>
    public bool FailsToAllocate { get; set; }

    public Wal Wal { get; private set; }

    /// <summary>The log of the only Raft group in this WAL.</summary>
    public GroupLog Group { get; private set; }

    /// <summary>The expected durable content of the log.</summary>
    public LogModel Model { get; private set; }

    public WalBatch Batch { get; } = new(GroupId.First);

    /// <summary>The segments on the disk, oldest first.</summary>
    public List<string> Segments => [.. Disk.Paths.Where(path => path.EndsWith(".wal", StringComparison.Ordinal))];

    public HardState HardState { get; private set; }

    public static byte[] Payload(EntryId id, int length)
    {
        var payload = new byte[length];
        new Random(unchecked((int)(id.Index.Value * 31 + id.Term.Value))).NextBytes(payload);
        return payload;
    }

    public static (EntryHeader Header, byte[] Record) Record(
        EntryId id, int payloadLength = 40, GroupId group = default) =>
        Record(id, EntryKind.Command, Payload(id, payloadLength), group);

    public static (EntryHeader Header, byte[] Record) Record(
        EntryId id, EntryKind kind, byte[] payload, GroupId group = default)
    {
        var proposal = new ProposalId(new NodeId(1), 77, id.Index.Value);
        var header = new EntryHeader(id, kind, proposal, EntryRecord.SizeOf(payload.Length));
        var record = new byte[header.Length];
        EntryRecord.Write(record, group, header, payload);
        return (header, record);
    }

    public static EntryId Id(ulong index, ulong term) => new(new Term(term), new LogIndex(index));

    public static SnapshotMetadata Snapshot(ulong index, ulong term) =>
        new(Id(index, term), new LogIndex(1), new ClusterConfig([new NodeId(1), new NodeId(2)]));

    /// <summary>Starts a new write in <c>Batch</c>. If a term is given, also updates the term and vote.</summary>
    public WalHarness Begin(ulong? term = null, ulong vote = 0)
    {
        HardState = term is null ? HardState : new HardState(new Term(term.Value), new NodeId(vote));
        Batch.Begin(new WriteId(++_writes), HardState);
        return this;
    }

    public WalHarness Add(ulong index, ulong term, int payloadLength = 40)
    {
        var (header, record) = Record(Id(index, term), payloadLength);
        Batch.Add(header, record);
        return this;
    }

    /// <summary>Encodes the batch as a WAL frame without writing it. Prepares WAL segments as needed.</summary>
    public DiskWrite Frame()
    {
        DiskWrite? write;
        while (!Wal.TryFrame([Batch], out write))
        {
            Assert.True(Wal.PumpBackground());
        }

        return write!;
    }

    /// <summary>Writes the batch and applies it to the model.</summary>
    public DiskWrite Write()
    {
        var write = Frame();
        Finish(write);
        return write;
    }

    public void Finish(DiskWrite write)
    {
        DiskWrite.Run(write);
        Wal.Written(write);
        Model = write.Records == 0 && Batch.IsEmpty ? Model : Model.With(Batch);
        Batch.Clear();
    }

    public DiskWrite WriteOne(ulong index, ulong term, int payloadLength = 40) =>
        Begin(HardState.Term.Value >= term ? null : term).Add(index, term, payloadLength).Write();

    public void PumpAll()
    {
        while (Wal.PumpBackground())
        {
        }
    }

    /// <summary>Opens the log again, as a new process does.</summary>
    public WalRecovered Reopen()
    {
        Wal.Dispose();
        Batch.Clear();
        Wal = Wal.Open(_options, new AllocatingDisk(this), Directory, Identity);
        Group = Wal.OpenGroup(GroupId.First);
        HardState = Group.Recovered.HardState;
        return Group.Recovered;
    }

    /// <summary>Replaces the model with the log content that was found after a crash.</summary>
    public void Adopt(LogModel found) => Model = found;

    /// <summary>Reopens the log and compares it with the model.</summary>
    public WalRecovered ReopenAndCheck()
    {
        var recovered = Reopen();
        Model = Model.TrimmedTo(recovered.Before);
        LogModel.Of(recovered, Group.Store).MustEqual(Model);
        return recovered;
    }

    private sealed class AllocatingDisk(WalHarness log) : IFileSystem, ILinkingFileSystem
    {
        public void CreateDirectory(string path) => log.Disk.CreateDirectory(path);

        public bool FileExists(string path) => log.Disk.FileExists(path);

        public IReadOnlyList<string> List(string directory) => log.Disk.List(directory);

        public IFile Create(string path) => log.Disk.Create(path);

        public IFile Open(string path, bool writable) => log.Disk.Open(path, writable);

        public void Rename(string from, string to) => log.Disk.Rename(from, to);

        public void Delete(string path) => log.Disk.Delete(path);

        public void DeleteDirectory(string path) => log.Disk.DeleteDirectory(path);

        public void SyncDirectory(string path) => log.Disk.SyncDirectory(path);

        public IDisposable? TryLock(string path) => log.Disk.TryLock(path);

        public void Link(string existing, string link) => throw new NotSupportedException();

        public void Allocate(string path, long bytes)
        {
            using var file = log.FailsToAllocate ? throw new StorageException(path, "no", inner: null) : Create(path);
            file.Write(0, new byte[bytes]);
        }
    }
}
