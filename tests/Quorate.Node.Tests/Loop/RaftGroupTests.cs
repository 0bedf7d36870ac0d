using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Peer;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Loop;

/// <summary>
/// Tests two single-voter Raft groups that run in one process. They share its data directory, WAL, disk and peer
/// connections.
/// </summary>
public sealed class RaftGroupTests : IDisposable
{
    private static readonly GroupId Second = new(1);
    private readonly MemberOptions _options = new()
    {
        Name = "n1",
        DataDirectory = "data",
        InitialCluster = [],
        SegmentBytes = 64 * 1024,
    };

    private readonly MemberSeams _seams;
    private readonly MemberProcess _process;
    private readonly RaftGroup[] _groups;
    private HeldDisk? _disk;

    public RaftGroupTests()
    {
        _seams = new MemberSeams
        {
            Files = new MemoryFileSystem(),
            LogDisk = listener => _disk = new HeldDisk(listener),
            Transport = new MemoryNetwork().TransportOf("http://n1:2380"),
            Random = new TestRandom(1),
            Loggers = NullLoggerFactory.Instance,
        };
        BeginBoth();
        var start = NodeStarter.Open(_options, _seams);
        var notes = new PeerNotes([]);
        var state = new StateInUse(start.First.Machine);
        var standing = new MembershipState(notes, state);
        _process = new MemberProcess(_options, _seams, start.Directory, start.Wal, notes, standing);
        _groups =
        [
            new RaftGroup(GroupId.First, _process, start.First, state, standing),
            NewSecond(start, notes),
        ];
    }

    [Fact]
    public void Raft_groups_in_one_process_share_a_WAL_but_have_separate_keys()
    {
        Until(() => Array.TrueForAll(_groups, group => group.Status.Raft.Role == RaftRole.Leader));

        var first = Put(_groups[0], "a");
        var second = Put(_groups[1], "b");
        Until(() => first.IsTold && second.IsTold);

        Assert.True(first.Outcome.IsDone && second.Outcome.IsDone);
        Assert.Equal((true, false), (Holds(_groups[0], "a"), Holds(_groups[0], "b")));
        Assert.Equal((false, true), (Holds(_groups[1], "a"), Holds(_groups[1], "b")));
        Assert.Equal(_groups[0].Log.Syncs, _groups[1].Log.Syncs);
    }

    [Fact]
    public void Write_is_recovered_only_in_its_own_group_after_a_restart()
    {
        Until(() => Array.TrueForAll(_groups, group => group.Status.Raft.Role == RaftRole.Leader));
        var told = Put(_groups[1], "b");
        Until(() => told.IsTold);
        Dispose();

        using var directory = DataDirectory.Open(_seams.Files, "data");
        using var wal = directory.OpenLog(_options.Log);

        // The entries are the configuration, the first no-op, the puts, the member's attributes and the feature level.
        var entries = wal.OpenGroup(Second).Recovered.Entries;
        Assert.Contains(entries, entry => entry.Proposal != ProposalId.None);
        Assert.Equal(told.Outcome.At, entries.Single(entry => entry.Id == told.Outcome.At).Id);
        Assert.DoesNotContain(
            wal.OpenGroup(GroupId.First).Recovered.Entries, entry => entry.Id.Index.Value > 4);
    }

    [Fact]
    public void Shutdown_rejects_the_pending_puts_of_every_Raft_group()
    {
        var first = Put(_groups[0], "a");
        var second = Put(_groups[1], "b");

        foreach (var group in _groups)
        {
            group.Close();
            group.Stop();
        }

        Assert.Equal(RefusalReason.ShuttingDown, first.Outcome.Refused);
        Assert.Equal(RefusalReason.ShuttingDown, second.Outcome.Refused);
    }

    public void Dispose()
    {
        _process.Dispose();
        foreach (var group in _groups)
        {
            group.Dispose();
        }
    }

    // Gives both Raft groups their initial configuration entry. Bootstrap writes it only for the first group, so this
    // method copies it to the second.
    private void BeginBoth()
    {
        var start = NodeStarter.Open(_options, _seams);
        var payload = start.First.Log.Recovered.Configs[^1].Config.ToBytes();
        var id = new EntryId(new Term(1), new LogIndex(1));
        var record = new byte[EntryRecord.SizeOf(payload.Length)];
        var header = new EntryHeader(id, EntryKind.ConfigChange, ProposalId.None, record.Length);
        EntryRecord.Write(record, Second, header, payload);
        start.Wal.OpenGroup(Second);
        var batch = new WalBatch(Second);
        batch.Begin(new WriteId(1), new HardState(id.Term, NodeId.None));
        batch.Add(header, record);
        Assert.True(start.Wal.TryFrame([batch], out var write));
        DiskWrite.Run(write!);
        start.Wal.Written(write!);
        start.First.Machine.Dispose();
        start.Wal.Dispose();
        start.Directory.Dispose();
    }

    private RaftGroup NewSecond(NodeStarter.Recovered start, PeerNotes notes)
    {
        var machine = new StateMachine(new StateMachineOptions());
        var state = new StateInUse(machine);
        var found = new RecoveredGroup(
            start.Wal.OpenGroup(Second), start.First.Checkpoints, machine, Snapshot: null);
        return new RaftGroup(Second, _process, found, state, new MembershipState(notes, state));
    }

    private static ToldPut Put(RaftGroup group, string key)
    {
        var told = new ToldPut();
        var command = CommandCodec.ToBytes(new PutCommand(Encoding.UTF8.GetBytes(key), "value"u8.ToArray()));
        Assert.True(group.Inbox.TryPost(new ProposalRequest(command, group.Clock.Now + 1000, told)));
        return told;
    }

    private static bool Holds(RaftGroup group, string key)
    {
        using var view = group.State.OpenView();
        return view.TryGet(Encoding.UTF8.GetBytes(key), out _);
    }

    private void Until(Func<bool> holds)
    {
        for (var tick = 0; !holds(); tick++)
        {
            Assert.True(tick < 1000, $"it did not come to be: {string.Join("; ", _groups.AsEnumerable())}");
            foreach (var group in _groups)
            {
                group.Inbox.PostTick();
            }

            while (PumpAll())
            {
            }
        }
    }

    private bool PumpAll()
    {
        var done = _process.Background.Pump(16);
        foreach (var group in _groups)
        {
            done += group.Pump(16) + group.Apply.Pump(16);
        }

        return _disk!.Run() || done > 0;
    }

    private sealed class HeldDisk(ILogDiskListener listener) : ILogDisk
    {
        private DiskWrite? _next;

        public void Submit(DiskWrite write) => _next = write;

        public bool Run()
        {
            if (_next is not { } write)
            {
                return false;
            }

            _next = null;
            DiskWrite.Run(write);
            listener.Written(write);
            return true;
        }
    }
}
