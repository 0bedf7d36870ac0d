namespace Quorate.Node;

/// <summary>
/// Tracks failed attempts to connect to one peer, so that each kind of failure is logged only once per outage. An
/// unreachable peer is logged only after a delay, because it may still be starting. Guarded by the <c>PeerHub</c> lock.
/// </summary>
internal sealed class DialFailures(int patienceTicks)
{
    private readonly List<RefusedBecause> _rejections = [];
    private int _ticks;
    private bool _isSilenceReported;

    /// <summary>Counts one more tick without a connection to the peer.</summary>
    public void Tick() => _ticks = Math.Min(_ticks + 1, patienceTicks);

    /// <summary>Called when the peer is connected, so that later failures are logged again.</summary>
    public void Clear()
    {
        _rejections.Clear();
        _ticks = 0;
        _isSilenceReported = false;
    }

    /// <summary>Records a rejected handshake. Returns true the first time for each reason.</summary>
    public bool IsNewRejection(RefusedBecause because)
    {
        if (_rejections.Contains(because))
        {
            return false;
        }

        _rejections.Add(because);
        return true;
    }

    /// <summary>
    /// Whether the caller should log the peer as unreachable. Returns true once per outage, and only after the peer has
    /// been unreachable for <c>patienceTicks</c>.
    /// </summary>
    public bool MayLogUnreachable()
    {
        if (_isSilenceReported || _ticks < patienceTicks)
        {
            return false;
        }

        _isSilenceReported = true;
        return true;
    }
}
