using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

public sealed class ClusterClockTests
{
    private const long Day = 86_400_000;
    private readonly MemoryNetwork _network = new();
    private readonly FakeTimeProvider _real = TestClock.Create();
    private readonly List<Machine> _machines = [];
    private ClusterConfig _config = Voters(3);
    private long _lastStampMs;

    private long RealMs => _real.NowMs();

    [Theory]
    [InlineData(2, Day)]
    [InlineData(2, -Day)]
    [InlineData(3, Day)]
    [InlineData(3, -Day)]
    public void Jump_of_one_clock_leaves_cluster_time_unchanged_and_logs_one_warning(int running, long jumpMs)
    {
        Start(new long[running]);

        _machines[0].ErrorMs = jumpMs;
        RunInRealTime(1000);
        Assert.All(_machines, machine => Assert.Equal(running == 3, machine.Clock.IsAgreed));
        _machines[0].ErrorMs = 0;
        RunInRealTime(400);

        Assert.Contains(
            jumpMs > 0 ? "86400 s ahead" : "86400 s behind",
            Assert.Single(_machines[0].Log.LinesFrom(LogLevel.Warning)));
        Assert.Equal(2, _machines[0].Log.Lines.Count);
        Assert.Empty(_machines[1].Log.Lines);
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(-Day)]
    public void Member_that_starts_with_a_wrong_clock_adopts_the_time_of_its_first_peer(long errorMs)
    {
        Start(0, 0);
        var started = new Machine(this, 3, errorMs);
        Assert.Equal(0, started.Clock.NowMs);

        started.Clock.OnReport(new NodeId(1), _machines[0].Clock.CreateReport()!.Value);

        Assert.Equal(RealMs, started.Clock.NowMs);
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(-Day)]
    public void Two_members_with_different_clocks_start_from_the_one_nearer_the_last_revision_timestamp(long errorMs)
    {
        _lastStampMs = RealMs - 60_000;

        Start(errorMs, 0);

        RunInRealTime(100);
        Assert.False(_machines[1].Clock.IsAgreed);
    }

    [Fact]
    public void Cluster_time_becomes_correct_once_a_majority_of_clocks_is_corrected()
    {
        Start(Day, Day, Day);
        Assert.Equal(RealMs + Day, _machines[2].Clock.NowMs);

        (_machines[0].ErrorMs, _machines[1].ErrorMs) = (0, 0);
        Run(100);

        RunInRealTime(1);
    }

    [Fact]
    public void Sole_voter_follows_its_own_clock_and_ignores_the_clocks_of_learners()
    {
        _config = Voters(1);
        Start(0, Day, Day);
        RunInRealTime(100);

        _machines[0].ErrorMs = -Day;
        Run(1);

        Assert.Equal((RealMs - Day, true), (_machines[0].Clock.NowMs, _machines[0].Clock.IsAgreed));
    }

    [Fact]
    public void Member_with_a_wrong_clock_keeps_the_correct_cluster_time_after_losing_its_peers()
    {
        Start(Day, 0, 0);

        _machines.RemoveRange(1, 2);
        _machines[0].Member.Hub.Close();
        RunInRealTime(2 * ClusterClock.ReportTicks);

        Assert.False(_machines[0].Clock.IsAgreed);
    }

    [Theory]
    [InlineData(1, 60_000)]
    [InlineData(5, 100)]
    public void Delayed_clock_reports_from_peers_do_not_shift_the_cluster_time(int reports, long delayMs)
    {
        Start(0, 0, 0);

        for (var i = 0u; i < 2 * reports; i++)
        {
            _machines[0].Clock.OnReport(new NodeId(2 + (i % 2)), new ClockReport(RealMs - delayMs, 0));
        }

        Assert.Equal(RealMs, _machines[0].Clock.NowMs);
    }

    [Fact]
    public void Clock_report_parses_only_as_its_own_message_type_and_only_if_it_is_valid()
    {
        static byte[] BodyOf(long wallMs) => new ClockReport(wallMs, 2).ToFrame()[8..].ToArray();
        var body = BodyOf(1);

        Assert.Equal("0104000000000000" + "02" + "0100000000000000" + "0200000000000000", Convert.ToHexString(body));
        Assert.False(RoundTripProbe.TryRead(body, out _));
        Assert.False(ClockReport.TryRead(BodyOf(long.MinValue), out _));
        Assert.False(ClockReport.TryRead(BodyOf(long.MaxValue), out _));
        for (var length = PeerFrame.BodyHeadBytes; length <= body.Length; length++)
        {
            Assert.Equal(length == body.Length, ClockReport.TryRead(body.AsSpan(0, length), out _));
        }
    }

    private static ClusterConfig Voters(int count) =>
        new(Enumerable.Range(1, count).Select(static id => new NodeId((ulong)id)));

    // Starts one member per argument, with a clock that is wrong by that many milliseconds. Then runs three ticks, so
    // that the members have connected but have not yet sent their periodic clock reports.
    private void Start(params long[] errorsMs)
    {
        _machines.AddRange(errorsMs.Select((errorMs, at) => new Machine(this, (ulong)at + 1, errorMs)));
        _machines.ForEach(machine => machine.Member.Link.SetPeers([.. _machines.Select(peer => peer.Member.Info)]));
        Run(3);
    }

    private void Run(int ticks)
    {
        for (var i = 0; i < ticks; i++)
        {
            _real.Advance(TimeSpan.FromMilliseconds(10));
            _machines.ForEach(machine => machine.Clock.Tick(_config, _lastStampMs));
            _network.Tick(1, [.. _machines.Select(static machine => machine.Member)]);
        }
    }

    private void RunInRealTime(int ticks)
    {
        for (var i = 0; i < ticks; i++)
        {
            Assert.All(_machines, machine => Assert.Equal(RealMs, machine.Clock.NowMs));
            Run(1);
        }
    }

    // Its wall clock jumps while its timestamps stay monotonic, which FakeTimeProvider cannot express.
    private sealed class Machine : TimeProvider
    {
        private readonly FakeTimeProvider _real;

        public Machine(ClusterClockTests test, ulong id, long errorMs)
        {
            (_real, ErrorMs) = (test._real, errorMs);
            Clock = new ClusterClock(new NodeId(id), this, Log.CreateLogger());
            Clock.Tick(test._config, test._lastStampMs);
            Member = new HubMember(test._network, id, options => new PeerHubOptions
            {
                Self = options.Self,
                Name = options.Name,
                ClusterId = options.ClusterId,
                DirectoryId = options.DirectoryId,
                AdvertisedPeerUrls = options.AdvertisedPeerUrls,
                ClusterClock = Clock,
            });
        }

        public long ErrorMs { get; set; }

        public TestLog Log { get; } = new(LogLevel.Trace);

        public ClusterClock Clock { get; }

        public HubMember Member { get; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _real.NowMs();

        public override DateTimeOffset GetUtcNow() => _real.GetUtcNow().AddMilliseconds(ErrorMs);
    }
}
