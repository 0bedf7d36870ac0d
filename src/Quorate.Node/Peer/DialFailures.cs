namespace Quorate.Node;

/// <summary>
/// Tracks failed dials to one peer, so that each kind of failure is logged once until the link is up. An unreachable
/// peer is logged only after a delay, because it may still be starting. Guarded by the hub's lock.
/// </summary>
internal sealed class DialFailures(int patienceTicks)
{
    private readonly List<RefusedBecause> _refusals = [];
    private int _ticks;
    private bool _isSilenceTold;

    /// <summary>A tick has passed without a link.</summary>
    public void Tick() => _ticks = Math.Min(_ticks + 1, patienceTicks);

    /// <summary>Called when the link comes up, so that later failures are logged again.</summary>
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

    /// <summary>Returns true once, when the peer has been unreachable long enough to log it.</summary>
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
