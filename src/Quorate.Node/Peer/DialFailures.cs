namespace Quorate.Node;

/// <summary>
/// Tracks failed attempts to connect to one peer, so that each kind of failure is logged only once per outage. An
/// unreachable peer is logged only after a delay, because it may still be starting. Guarded by the <c>PeerHub</c> lock.
/// </summary>
internal sealed class DialFailures(int patienceTicks)
{
    private readonly List<RefusedBecause> _refusals = [];
    private int _ticks;
    private bool _isSilenceTold;

    /// <summary>Counts one more tick without a connection to the peer.</summary>
    public void Tick() => _ticks = Math.Min(_ticks + 1, patienceTicks);

    /// <summary>Called when the peer is connected, so that later failures are logged again.</summary>
    public void Clear()
    {
        _refusals.Clear();
        _ticks = 0;
        _isSilenceTold = false;
    }

    /// <summary>Records a rejected handshake. Returns true the first time for each reason.</summary>
    public bool IsNewRefusal(RefusedBecause because)
    {
        if (_refusals.Contains(because))
        {
            return false;
        }

        _refusals.Add(because);
        return true;
    }

    /// <summary>
    /// Whether the caller should log the peer as unreachable. Returns true once per outage, and only after the peer has
    /// been unreachable for <c>patienceTicks</c>.
    /// </summary>
    public bool MayTellSilence()
    {
        if (_isSilenceTold || _ticks < patienceTicks)
        {
            return false;
        }

        _isSilenceTold = true;
        return true;
    }
}
