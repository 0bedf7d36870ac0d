using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Limits logging about rejected peer connections. It remembers a fixed number of the latest rejected handshakes, so
/// that a peer that keeps retrying is logged once. It also rate-limits the messages about invalid data and about HTTP
/// clients on the peer port. Guarded by the lock of <c>PeerHub</c>.
/// </summary>
internal sealed class RejectionHistory
{
    private const int RememberedMax = 64;
    private const int GarbageLinesMax = 10;
    private const int GarbageTicks = 1000;

    // The minimum time between log messages about HTTP clients on the peer port: one minute at the default tick
    // interval. It is long because misconfigured health probes repeat constantly.
    private const int HttpTicks = 6000;
    private readonly List<(NodeId Member, UInt128 Directory, RefusedBecause Because)> _known = [];
    private int _garbageLines;
    private int _garbageTicks;
    private long _garbageUnreported;
    private int _httpTicksLeft;

    /// <summary>Records a rejection. Returns true if it has not been logged yet.</summary>
    public bool IsNews(NodeId member, UInt128 directory, RefusedBecause because)
    {
        var item = (member, directory, because);
        if (_known.Contains(item))
        {
            return false;
        }

        if (_known.Count == RememberedMax)
        {
            _known.RemoveAt(0);
        }

        _known.Add(item);
        return true;
    }

    /// <summary>Called when a member is accepted, so that a later rejection is logged again.</summary>
    public void Forget(NodeId member) => _known.RemoveAll(item => item.Member == member);

    /// <summary>Whether the rate limit allows another log message about invalid data.</summary>
    public bool MayLogGarbage()
    {
        if (_garbageLines < GarbageLinesMax)
        {
            _garbageLines++;
            return true;
        }

        _garbageUnreported++;
        return false;
    }

    /// <summary>Whether the rate limit allows another log message about an HTTP client on the peer port.</summary>
    public bool MayLogHttp()
    {
        var may = _httpTicksLeft == 0;
        if (may)
        {
            _httpTicksLeft = HttpTicks;
        }

        return may;
    }

    /// <summary>
    /// Advances the log rate limits by one tick. When a rate-limit period ends, returns how many messages about invalid
    /// data were suppressed in it; otherwise 0.
    /// </summary>
    public long TickGarbage()
    {
        _httpTicksLeft = Math.Max(0, _httpTicksLeft - 1);
        if (++_garbageTicks < GarbageTicks)
        {
            return 0;
        }

        var unreported = _garbageUnreported;
        _garbageTicks = 0;
        _garbageLines = 0;
        _garbageUnreported = 0;
        return unreported;
    }
}
