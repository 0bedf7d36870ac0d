using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator.Tests;

/// <summary>Members with the default timeouts on long or slow links, in virtual time.</summary>
internal sealed class DistantCluster : IDisposable
{
    private const int DeadlineTicks = 6000;
    private static readonly Site Machine = new("", RoundTripUs: 0, SyncUs: 1000, Megabits: int.MaxValue);
    private readonly EventQueue _events = new();
    private readonly List<TimedMachine> _machines;
    private readonly List<NodeHost> _hosts;

    public DistantCluster(
        int members, int roundTripMs, int megabits = 0, long snapshotCount = 100_000, ulong seed = 1, int priority = 0)
    {
        Network = new SimNetwork(_events, new SimRandom(seed), new FaultTable())
        {
            Faults = { DelayMeanUs = 0, QueueBytesMax = int.MaxValue },
            Links = (_, _) => new SimLink(roundTripMs * 500, megabits),
        };
        StartMember[] list =
            [.. Enumerable.Range(0, members).Select(n => new StartMember($"n{n}", [SimNode.UrlOf(n)]))];
        _machines = [.. list.Select(self => new TimedMachine(Machine, Network, new MemberOptions
        {
            Name = self.Name, DataDirectory = "/data", InitialCluster = list, SegmentBytes = 1 << 20,
            SnapshotCount = snapshotCount, KeepEntries = 0, EntryCacheBytes = 1 << 20,
            LeaderPriority = self == list[0] ? priority : 0,
        }))];
        _hosts = _machines.ConvertAll(static machine => machine.Host);
        RunFor(ms: priority == 0 ? 10_000 : 20_000);
        Leader = _hosts.FindIndex(static host => host.Member.Raft.Role == RaftRole.Leader);
        Follower = (Leader + 1) % members;
    }

    public SimNetwork Network { get; }

    /// <summary>The number of the first leader.</summary>
    public int Leader { get; }

    public int Follower { get; }

    public Member this[int number] => _hosts[number].Member;

    public void HangDisk(int at, int ms) => _machines[at].DiskHangsUntilUs = _events.Now + (1000L * ms);

    public Request Put(int at, int bytes = 10)
    {
        var request = new Request(_events);
        this[at].Propose(CommandCodec.ToBytes(new PutCommand(new byte[1], new byte[bytes])), DeadlineTicks, request);
        return request;
    }

    public Request Get(int at)
    {
        var request = new Request(_events);
        this[at].ReadIndex(DeadlineTicks, request);
        return request;
    }

    /// <summary>Starts a request every millisecond, and returns the longest latency.</summary>
    public long MeasureSlowestMs(int count, Func<Request> start)
    {
        var requests = new List<Request>();
        for (var i = 0; i < count; i++)
        {
            requests.Add(start());
            RunFor(ms: 1);
        }

        RunUntil(() => requests.TrueForAll(static request => request.LatencyMs is not null));
        return requests.Max(static request => request.LatencyMs!.Value);
    }

    /// <summary>Runs an action now and then repeatedly.</summary>
    public void Every(int ms, Action action)
    {
        action();
        _events.After(1000L * ms, () => Every(ms, action));
    }

    public void RunFor(int ms)
    {
        var untilUs = _events.Now + (1000L * ms);
        while (_events.RunNext(untilUs))
        {
        }
    }

    /// <summary>Returns how many milliseconds passed until the condition held.</summary>
    public int RunUntil(Func<bool> holds)
    {
        var ms = 0;
        for (; !holds(); ms += 10)
        {
            Assert.True(ms < 30_000, "The condition did not hold within 30 virtual seconds.");
            RunFor(ms: 10);
        }

        return ms;
    }

    public void Dispose() => _hosts.ForEach(static host => host.Dispose());

    internal sealed class Request(EventQueue events) : IProposalWaiter, IReadWaiter
    {
        private readonly long _startUs = events.Now;

        /// <summary>Null unless the request has succeeded.</summary>
        public long? LatencyMs { get; private set; }

        public void Completed(in ProposeOutcome outcome) => End(outcome.IsDone);

        public void Completed(in ReadOutcome outcome) => End(outcome.Confirmed);

        private void End(bool succeeded) => LatencyMs = succeeded ? (events.Now - _startUs) / 1000 : null;
    }
}
