using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>A log shared by several groups on an in-memory disk, with a reference model for each group.</summary>
internal sealed class SharedLog
{
    public static readonly GroupId Other = new(7);

    private static readonly GroupId[] All = [GroupId.First, Other, new(9)];

    private readonly WalOptions _options = new()
    {
        SegmentBytes = 4096,
        ZeroBytesPerStep = 4096,
        SpareSegmentsMax = 0,
        SegmentsAhead = 1,
        WholePages = false,
    };

    private readonly Dictionary<GroupId, WalBatch> _batches;
    private readonly Dictionary<GroupId, LogModel> _handedOver;
    private ulong _writes;

    public SharedLog(int groups = 2)
    {
        Groups = All[..groups];
        _batches = Groups.ToDictionary(id => id, id => new WalBatch(id));
        Wal = Wal.Open(_options, Disk, WalHarness.Directory, WalHarness.Identity);
        Models = Groups.ToDictionary(id => id, ModelOf);
        _handedOver = new(Models);
    }

    public IReadOnlyList<GroupId> Groups { get; }

    public CrashingFileSystem Disk { get; } = new();

    public Wal Wal { get; private set; }

    /// <summary>The durable state of each group.</summary>
    public Dictionary<GroupId, LogModel> Models { get; private set; }

    public int Segments => Disk.Paths.Count(path => path.EndsWith(".wal", StringComparison.Ordinal));

    /// <summary>The state that each Raft group should have once all writes submitted so far are durable.</summary>
    public IReadOnlyDictionary<GroupId, LogModel> HandedOver => _handedOver;

    /// <summary>Starts a group's next write.</summary>
    public SharedLog Begin(GroupId group, ulong term, ulong vote = 0)
    {
        var hardState = new HardState(new Term(term), new NodeId(vote));
        _batches[group].Begin(new WriteId(++_writes), hardState);
        _handedOver[group] = _handedOver[group] with { HardState = hardState };
        return this;
    }

    public SharedLog Add(GroupId group, ulong index, ulong term, int payloadLength = 40)
    {
        var (header, record) = WalHarness.Record(WalHarness.Id(index, term), payloadLength, group);
        _batches[group].Add(header, record);
        _handedOver[group] = _handedOver[group].Added(header.Id, record);
        return this;
    }

    /// <summary>
    /// Adds a record to the group's pending batch, saying that the group installed a received snapshot.
    /// </summary>
    public SharedLog Install(GroupId group, SnapshotMetadata snapshot, bool keepSuffix = false)
    {
        _batches[group].AddInstall(snapshot, keepSuffix);
        _handedOver[group] = _handedOver[group].Installed(snapshot.Last, keepSuffix);
        return this;
    }

    /// <summary>Builds one frame from the groups' pending batches without writing it.</summary>
    public DiskWrite Frame()
    {
        WalBatch[] batches = [.. _batches.Values.Where(batch => !batch.IsEmpty)];
        DiskWrite? write;
        while (!Wal.TryFrame(batches, out write))
        {
            Assert.True(Wal.PumpBackground());
        }

        return write!;
    }

    /// <summary>Writes the groups' pending batches in one frame.</summary>
    public DiskWrite Write()
    {
        var write = Frame();
        Finish(write);
        return write;
    }

    /// <summary>Writes a seal (a frame without records) if the WAL needs one.</summary>
    public void Seal()
    {
        while (Wal.SealNeeded)
        {
            if (Wal.TrySeal(out var seal))
            {
                Finish(seal!);
            }

            Wal.PumpBackground();
        }
    }

    public void PumpAll()
    {
        while (Wal.PumpBackground())
        {
        }
    }

    public void Reopen()
    {
        Wal.Dispose();
        Clear();
        Wal = Wal.Open(_options, Disk, WalHarness.Directory, WalHarness.Identity);
    }

    /// <summary>Reopens the log and compares each group with its model.</summary>
    public void ReopenAndCheck()
    {
        Reopen();
        foreach (var group in Groups)
        {
            var found = ModelOf(group);
            found.MustEqual(Models[group].TrimmedTo(found.Before));
            Adopt(group, found);
        }
    }

    /// <summary>
    /// Reopens the log. It must hold the durable state, plus the pending writes of either all groups or none.
    /// </summary>
    public void ReopenAfterCrash(string told = "")
    {
        var before = new Dictionary<GroupId, LogModel>(Models);
        var after = new Dictionary<GroupId, LogModel>(_handedOver);
        Reopen();
        var found = Groups.ToDictionary(group => group, ModelOf);
        Assert.True(
            AreSame(found, before) || AreSame(found, after),
            $"{told}: {string.Join("; ", found.Values)} is not one moment of the log");
        foreach (var (group, model) in found)
        {
            Adopt(group, model);
        }
    }

    /// <summary>
    /// Builds a model of what the WAL recovered for a Raft group, reading the records from the WAL segments.
    /// </summary>
    public LogModel ModelOf(GroupId group)
    {
        var log = Wal.OpenGroup(group);
        return LogModel.Of(log.Recovered, log.Store);
    }

    private static bool AreSame(Dictionary<GroupId, LogModel> found, Dictionary<GroupId, LogModel> expected) =>
        found.All(pair => pair.Value.Same(expected[pair.Key].TrimmedTo(pair.Value.Before)));

    private void Finish(DiskWrite write)
    {
        DiskWrite.Run(write);
        Wal.Written(write);
        Clear();
        Models = new(_handedOver);
        foreach (var group in Groups)
        {
            Assert.Equal(Models[group].Last, Wal.OpenGroup(group).Store.Last);
        }
    }

    private void Adopt(GroupId group, LogModel found)
    {
        Models[group] = found;
        _handedOver[group] = found;
    }

    private void Clear()
    {
        foreach (var batch in _batches.Values)
        {
            batch.Clear();
        }
    }
}
