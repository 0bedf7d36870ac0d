using Quorate.Mvcc;
using Quorate.Node.Tests.Peer;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Complete members on one thread, with an in-memory network and disks and manual ticks. After each tick, every node
/// that is not paused runs until it is idle.
/// </summary>
internal sealed class TestCluster : IDisposable
{
    private const int RoundsMax = 10_000;
    private const int PumpMax = 16;
    private readonly List<TestNode> _nodes = [];

    public MemoryNetwork Network { get; } = new();

    /// <summary>
    /// The number of applied entries between snapshots. The log retains the same number after a snapshot.
    /// </summary>
    public int SnapshotCount { get; init; } = 100_000;

    /// <summary>
    /// Whether each tick restarts the empty nodes that are waiting to change identity, for example to join a cluster.
    /// </summary>
    public bool TakesSteps { get; init; } = true;

    /// <summary>
    /// A clock that all nodes share and each tick advances. If null, each node measures time by counting its own ticks.
    /// </summary>
    public FakeTimeProvider? Clock { get; init; }

    /// <summary>How far each tick advances the clock.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Whether ticks come from a <c>Ticker</c> that sleeps as in production. Needs a clock.</summary>
    public bool Sleeps { get; init; }

    /// <summary>Nodes take turns on one thread. This is the most work items that a node processes per turn.</summary>
    public int PumpUnits { get; set; } = PumpMax;

    /// <summary>A callback that is invoked each time a node has run. It may stop nodes.</summary>
    public Action Pumped { get; set; } = static () => { };

    /// <summary>Starts the nodes n1, n2, ... with the same initial cluster.</summary>
    public static TestCluster OfList(int count, int snapshotCount = 100_000, bool takesSteps = true)
    {
        var cluster = new TestCluster { SnapshotCount = snapshotCount, TakesSteps = takesSteps };
        StartMember[] list = [.. Enumerable.Range(1, count).Select(id => new StartMember($"n{id}", [UrlOf(id)]))];
        for (var id = 1; id <= count; id++)
        {
            cluster.Add(id, list).Start();
        }

        return cluster;
    }

    public static string UrlOf(int id) => $"http://n{id}:2380";

    public TestNode this[int id] => _nodes.Find(node => node.Number == id)!;

    /// <summary>The leader of the running nodes.</summary>
    public TestNode Leader => _nodes.Single(node => node is { IsRunning: true, Leads: true });

    /// <summary>A running follower.</summary>
    public TestNode Follower => _nodes.First(node => node is { IsRunning: true, Leads: false });

    /// <summary>The running nodes.</summary>
    public IEnumerable<TestNode> Running => _nodes.Where(node => node.IsRunning);

    /// <summary>All nodes except the given one.</summary>
    public IEnumerable<TestNode> Others(TestNode but) => _nodes.Where(node => node != but);

    /// <summary>Adds a node without starting it.</summary>
    public TestNode Add(int id, params StartMember[] list)
    {
        var node = new TestNode(this, id, list);
        _nodes.Add(node);
        return node;
    }

    public void Tick(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            Clock?.Advance(TickInterval);
            foreach (var node in _nodes.Where(node => node.IsRunning))
            {
                node.Tick();
            }

            Settle();
            foreach (var node in _nodes.Where(node => TakesSteps && node.HasStep))
            {
                node.TakeStep();
            }
        }
    }

    /// <summary>Ticks until the condition holds.</summary>
    public void Until(Func<bool> isSo, int ticksMax = 3000)
    {
        for (var tick = 0; !isSo(); tick++)
        {
            Assert.True(tick < ticksMax, $"not so within {ticksMax} ticks; {this}");
            Tick();
        }
    }

    /// <summary>Runs until a leader has committed an entry of its term and all running nodes follow it.</summary>
    public TestNode UntilLed()
    {
        Until(() => _nodes.Find(node => node is { IsRunning: true, Leads: true }) is { } leader
            && !leader.Member.Core.IsChanging
            && _nodes.All(node => !node.IsRunning || node.Member.Raft.Leader == leader.Member.Self));
        Tick(20);
        return Leader;
    }

    /// <summary>Requests a membership change and waits for its outcome.</summary>
    public ChangeOutcome Change(TestNode asked, MemberChange change, bool force = false)
    {
        var told = asked.Change(change, force: force);
        Until(() => told.IsTold);
        Assert.Equal(1, told.Times);
        return told.Outcome;
    }

    /// <summary>Requests a membership change and asserts that it succeeds.</summary>
    public void MustChange(TestNode asked, MemberChange change)
    {
        var outcome = Change(asked, change);
        Assert.True(outcome.IsDone, $"{change}: {outcome}; {this}");
    }

    /// <summary>Encodes a command with the clock's time and no author; see docs/format/stamps.md.</summary>
    public byte[] Stamped(Command command)
    {
        const byte HasStamp = 8;
        var bytes = CommandCodec.ToBytes(command);
        var time = BitConverter.GetBytes(Clock!.GetUtcNow().ToUnixTimeMilliseconds() << 20);
        return [.. bytes[..2], HasStamp, .. time, .. bytes[3..]];
    }

    /// <summary>Writes a key, and waits for the acknowledgement.</summary>
    public void Write(TestNode asked, string key)
    {
        var told = asked.Put(key);
        Until(() => told.IsTold);
        Assert.True(told.Outcome.IsDone, $"{key}: {told.Outcome}; {this}");
    }

    /// <summary>Runs until there is a leader, no change is pending, and all running members have caught up.</summary>
    public TestNode UntilSettled()
    {
        Until(() => Running.FirstOrDefault(node => node.Leads) is { } leader
            && leader.Member.Raft is { IsChanging: false } raft
            && Running.All(node => !raft.Config.Contains(node.Member.Self)
                || (node.Member.Raft.Leader == raft.Self && node.Member.Raft.Applied == raft.Last.Index
                    && node.Member.Raft.Config.Equals(raft.Config))));
        return Leader;
    }

    /// <summary>Runs until a node wins an election, and stops before its messages are delivered.</summary>
    public TestNode UntilElected()
    {
        for (var tick = 0; tick < 1000; tick++)
        {
            foreach (var node in _nodes)
            {
                node.Member.Tick();
                node.Pump(PumpMax);
                if (node.Leads)
                {
                    return node;
                }
            }

            Network.Run();
        }

        throw new InvalidOperationException($"nobody was elected; {this}");
    }

    public override string ToString() => string.Join("; ", _nodes);

    public void Dispose()
    {
        foreach (var node in _nodes)
        {
            node.Stop();
        }
    }

    /// <summary>Runs all nodes until they are idle, without a tick.</summary>
    public void Settle()
    {
        for (var round = 0; PumpAll(); round++)
        {
            Assert.True(round < RoundsMax, "a tick never ends");
        }
    }

    private bool PumpAll()
    {
        var worked = false;
        foreach (var node in _nodes.Where(node => node.IsRunning))
        {
            worked |= node.Pump(PumpUnits);
            Pumped();
        }

        Network.Run();
        return worked || _nodes.Exists(node => node is { IsRunning: true, Member.NodeHasWork: true });
    }
}
