using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// The median of the voters' wall clocks, so that one wrong clock does not affect the times of revisions. See
/// docs/format/peer.md. Thread-safe.
/// </summary>
/// <remarks>
/// Each clock is held as its offset from local monotonic time, in milliseconds. A jump of the local wall clock
/// therefore has no effect until it has been compared with the others.
/// </remarks>
/// <param name="self">This member.</param>
/// <param name="time">The local clocks; null for a member that is driven by ticks alone.</param>
/// <param name="logger">Gets a warning when the local clock is wrong.</param>
internal sealed class ClusterClock(NodeId self, TimeProvider? time, ILogger logger)
{
    /// <summary>How long a peer's clock report stays valid. It equals the idle timeout of a peer connection.</summary>
    public const int ReportTicks = 200;

    private const int AgreementMs = 1000;

    // The assumed error in peers' clock reports due to network delay. The local clock has no such error, so it is
    // preferred to the median when the two differ by no more than this.
    private const int DelayMs = 250;

    // How long the local clock must differ from the cluster time before a warning is logged. After a process pause,
    // stale clock reports from peers can make the local clock look wrong. This delay lets them expire first.
    private const int WarningTicks = ReportTicks * 3 / 2;

    private readonly Lock _gate = new();
    private readonly double _msPerTimestamp = 1000.0 / (time?.TimestampFrequency ?? 1);
    private readonly List<PeerClock> _peers = [];
    private readonly List<double> _votes = [];
    private ClusterConfig? _config;
    private long _lastStampMs;
    private long _ticks;
    private double _local;

    // The last cluster time that a majority of the voters agreed on; null if there has been none. It stays in use while
    // no majority agrees. It also decides which middle clock is the median if the number of clocks is even.
    private double? _established;
    private double _offset = double.NaN;
    private volatile bool _isAgreed;
    private bool _isSkewed;
    private int _changedTicks;

    /// <summary>
    /// The cluster time in Unix milliseconds; it can move backward. Unless this member is the only voter, the time is 0
    /// until a peer has reported its clock. Peers do that before they send any Raft message.
    /// </summary>
    public long NowMs
    {
        get
        {
            var offset = Volatile.Read(ref _offset);
            return double.IsNaN(offset) ? 0 : Math.Max(0, (long)(MonotonicMs + offset));
        }
    }

    /// <summary>Whether the clocks of a majority of the voters are within a second of <see cref="NowMs"/>.</summary>
    public bool IsAgreed => _isAgreed;

    private double MonotonicMs => time!.GetTimestamp() * _msPerTimestamp;

    /// <summary>Creates the clock report to send to a peer; null if this member has no clock.</summary>
    public ClockReport? CreateReport()
    {
        lock (_gate)
        {
            return time is null
                ? null
                : new ClockReport(time.GetUtcNow().ToUnixTimeMilliseconds(), _established is null ? 0 : NowMs);
        }
    }

    public void OnReport(NodeId from, in ClockReport report)
    {
        if (time is null)
        {
            return;
        }

        lock (_gate)
        {
            var now = MonotonicMs;
            var latest = report.WallMs - now;
            var at = _peers.FindIndex(peer => peer.Id == from);
            if (at < 0)
            {
                _peers.Add(new PeerClock(from, latest, latest, _ticks));
            }
            else
            {
                _peers[at] = new PeerClock(from, latest, _peers[at].Latest, _ticks);
            }

            // Adopt the peer's cluster time if it has one and this member has none yet.
            if (_established is null && report.ClusterMs > 0)
            {
                _established = report.ClusterMs - now;
            }

            Update();
        }
    }

    /// <summary>
    /// Reads the local wall clock, and discards outdated clock reports from peers. Called by the node loop.
    /// </summary>
    /// <param name="config">The latest configuration.</param>
    /// <param name="lastStampMs">The time of the last applied revision, or 0.</param>
    /// <param name="ticks">The ticks since the last call.</param>
    public void Tick(ClusterConfig config, long lastStampMs, int ticks = 1)
    {
        if (time is null)
        {
            return;
        }

        double skewMs;
        lock (_gate)
        {
            _config = config;
            _lastStampMs = lastStampMs;
            _ticks = _ticks + ticks;
            for (var i = _peers.Count - 1; i >= 0; i--)
            {
                if (_ticks - _peers[i].Tick > ReportTicks)
                {
                    _peers.RemoveAt(i);
                }
            }

            // Read the monotonic clock before and after the wall clock, which gives a range for their offset. Keep the
            // previous offset if it is in that range, so that preemption between the reads adds no error.
            var before = MonotonicMs;
            var wall = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds;
            _local = Math.Min(Math.Max(_local, wall - MonotonicMs), wall - before);
            Update();
            skewMs = _local - _offset;
        }

        LogSkew(skewMs, ticks);
    }

    // Recomputes the cluster time. A vote is one voter's clock offset. Once a majority has agreed on a time, it is
    // established, and stays in use while too few voters report.
    private void Update()
    {
        if (_config is null)
        {
            return;
        }

        CollectVotes(_config.Voters);
        var majority = (_config.Voters.Length / 2) + 1;
        var hasMajority = _votes.Count >= majority;
        var offset = ChooseOffset(hasMajority);
        var agreeing = 0;
        foreach (var vote in _votes)
        {
            agreeing += Math.Abs(vote - offset) <= AgreementMs ? 1 : 0;
        }

        // Prefer the local clock if the delay of the reports can explain its difference.
        Volatile.Write(ref _offset, Math.Abs(_local - offset) <= DelayMs ? _local : offset);
        _isAgreed = agreeing >= majority;
        if (_isAgreed || _established is not null)
        {
            _established = offset;
        }
    }

    // Returns NaN while the cluster time is unknown.
    private double ChooseOffset(bool hasMajority)
    {
        if (hasMajority)
        {
            return ComputeMedian();
        }

        if (_established is { } established)
        {
            return established;
        }

        // No majority has agreed yet. A single clock is not used, because nothing would show that it is wrong.
        return _votes.Count > 1 ? ComputeMedian() : double.NaN;
    }

    private void CollectVotes(ReadOnlySpan<NodeId> voters)
    {
        _votes.Clear();
        if (voters.Contains(self))
        {
            _votes.Add(_local);
        }

        foreach (var peer in _peers)
        {
            if (voters.Contains(peer.Id))
            {
                // A delayed report makes a peer's clock appear to be behind, never ahead. The higher of the last two
                // clock offsets therefore has the smaller delay.
                _votes.Add(Math.Max(peer.Latest, peer.Previous));
            }
        }

        _votes.Sort();
    }

    // With an even number of clocks, this picks whichever of the middle two is closer to the last known cluster time.
    // It does not average them, because one wrong clock would make the average wrong.
    private double ComputeMedian()
    {
        var early = _votes[(_votes.Count - 1) / 2];
        var late = _votes[_votes.Count / 2];
        var known = _established ?? _lastStampMs - MonotonicMs;
        return known - early <= late - known ? early : late;
    }

    private void LogSkew(double skewMs, int ticks)
    {
        var isSkewed = Math.Abs(skewMs) > AgreementMs;

        // Log a change only after it has lasted. The skew is NaN while the cluster time is unknown.
        _changedTicks = isSkewed == _isSkewed || double.IsNaN(skewMs) ? 0 : _changedTicks + ticks;
        if (_changedTicks < WarningTicks)
        {
            return;
        }

        _isSkewed = isSkewed;
        _changedTicks = 0;
        if (isSkewed)
        {
            logger.ClockSkewed((long)Math.Round(Math.Abs(skewMs) / 1000), skewMs > 0 ? "ahead of" : "behind");
        }
        else
        {
            logger.ClockRecovered();
        }
    }

    private readonly record struct PeerClock(NodeId Id, double Latest, double Previous, long Tick);
}
