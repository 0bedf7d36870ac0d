using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>Measures closed-loop puts at the leader, in virtual time.</summary>
internal sealed class ScaleRun(Member leader, SimNetwork network) : IProposalWaiter
{
    private const int DeadlineTicks = 1000;
    private const int ThinkUsMax = 10;
    private static readonly byte[] Put = CommandCodec.ToBytes(new PutCommand(new byte[16], new byte[256]));
    private int _done;

    /// <summary>A Markdown table that compares predicted and simulated throughput.</summary>
    public static IEnumerable<string> Table() =>
    [
        "| site | members | outstanding | bound by | bound, puts/s | simulated | share |",
        "|---|--:|--:|---|--:|--:|--:|",
        .. from site in Site.All
            from members in (int[])[3, 5]
            from outstanding in (int[])[1, 64, 1000]
            let bound = site.FindBound(members, outstanding, EntryBytes)
            let rate = Measure(site, members, outstanding)
            select $"| {site.Name} | {members} | {outstanding:N0} | {bound.By} | {bound.PerSecond:N0} | {rate:N0} "
                + $"| {rate / bound.PerSecond:F2} |",
    ];

    /// <summary>The size of a put in the log and on the wire.</summary>
    public static int EntryBytes => EntryRecord.SizeOf(Put.Length);

    /// <summary>Returns puts per virtual second.</summary>
    public static double Measure(Site site, int members, int outstanding)
    {
        var events = new EventQueue();
        var network = new SimNetwork(events, new SimRandom(1), new FaultTable())
        {
            Faults = { DelayMinUs = site.RoundTripUs / 2, DelayMeanUs = 0 },
        };
        StartMember[] list =
            [.. Enumerable.Range(0, members).Select(n => new StartMember($"n{n}", [SimNode.UrlOf(n)]))];
        var hosts = list.Select(self => new TimedMachine(site, network, new MemberOptions
        {
            Name = self.Name,
            DataDirectory = "/data",
            InitialCluster = list,
            SegmentBytes = 1 << 20,
        }).Host).ToList();
        while (events.RunNext(untilUs: 5_000_000))
        {
        }

        var run = new ScaleRun(hosts.Single(static host => host.Member.Raft.Role == RaftRole.Leader).Member, network);
        var rate = run.Load(outstanding);
        hosts.ForEach(static host => host.Dispose());
        return rate;
    }

    public void Completed(in ProposeOutcome outcome)
    {
        _done += outcome.IsDone ? 1 : 0;
        Ask();
    }

    private double Load(int outstanding)
    {
        for (var i = 0; i < outstanding; i++)
        {
            Ask();
        }

        var warm = RunUntil(10 * outstanding);
        var end = RunUntil(50 * outstanding);
        return (end.Done - warm.Done) * 1e6 / (end.Us - warm.Us);
    }

    private (int Done, long Us) RunUntil(int done)
    {
        while (_done < done)
        {
            if (!network.Events.RunNext(untilUs: 60_000_000))
            {
                throw new CheckerException("Liveness", $"only {_done} of {done} puts were done within a minute");
            }
        }

        return (_done, network.Events.Now);
    }

    private void Ask() =>
        network.Events.After(network.Random.Below(ThinkUsMax), () => leader.Propose(Put, DeadlineTicks, this));
}
