using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Leases;

/// <summary>A cluster on a virtual clock, with the lease requests that tests need.</summary>
internal sealed class LeaseCluster : IDisposable
{
    /// <param name="count">The number of members.</param>
    /// <param name="electionSeconds">The election timeout.</param>
    /// <param name="snapshotCount">Applied entries between snapshots.</param>
    /// <param name="oldMembers">How many members act as an old build, limited to feature level 3.</param>
    public LeaseCluster(int count = 3, int electionSeconds = 1, int snapshotCount = 100_000, int oldMembers = 0)
    {
        Nodes = new TestCluster { Clock = Clock };
        StartMember[] list =
            [.. Enumerable.Range(1, count).Select(id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        All = [.. Enumerable.Range(1, count).Select(id => Nodes.Add(id, list))];
        foreach (var node in All)
        {
            node.Options = new MemberOptions
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = list,
                SegmentBytes = 1 << 20,
                ElectionTimeout = TimeSpan.FromSeconds(electionSeconds),
                SnapshotCount = snapshotCount,
                KeepEntries = snapshotCount,
            };
            node.Build = node.Number <= oldMembers ? new() { FeatureLevel = 3 } : new();
            node.Start();
        }

        Nodes.UntilLed();
    }

    public FakeTimeProvider Clock { get; } = TestClock.Create();

    public TestCluster Nodes { get; }

    public TestNode[] All { get; }

    public TestNode Leader => Nodes.Leader;

    /// <summary>The lease table of the running member with the highest applied index.</summary>
    public LeaseTable Leases
    {
        get
        {
            using var view = Nodes.Running.MaxBy(static node => node.Member.Raft.Applied)!.Member.OpenView();
            return view.Leases;
        }
    }

    public void Run(double seconds) => Nodes.Tick((int)(seconds * 100));

    public void Grant(long id, long seconds) => Assert.Equal(id, Write(new LeaseGrantCommand(id, seconds)).Lease.Id);

    public bool TryRenew(long id) => Write(new LeaseRenewCommand(id)).Error == ApplyError.None;

    public ToldPut Propose(Command command, TestNode? at = null) =>
        (at ?? Leader).Propose(CommandCodec.ToBytes(command), deadlineTicks: 3000);

    public ApplyResult Write(Command command)
    {
        var result = Propose(command);
        Nodes.Until(() => result.IsTold);
        Assert.True(result.Outcome.IsDone, $"{command}: {result.Outcome}");
        return result.Outcome.Result;
    }

    public void MoveLeaderTo(TestNode node)
    {
        if (!node.Leads)
        {
            Leader.Member.TransferLeadership(node.Member.Self, static _ => { });
            Nodes.Until(() => node.Leads);
        }
    }

    /// <summary>
    /// Runs the cluster until all leases have expired. Returns the seconds elapsed since <c>sinceMs</c>, which is a
    /// time on <see cref="Clock"/>.
    /// </summary>
    public double SecondsToExpiry(long sinceMs)
    {
        Nodes.Until(() => Leases.Leases.Count == 0, ticksMax: 6000);
        return (Clock.NowMs() - sinceMs) / 1000.0;
    }

    public void Dispose() => Nodes.Dispose();
}
