namespace Quorate.Node;

/// <content>Computes how long the loop can do without ticks.</content>
internal sealed partial class NodeLoop
{
    // No tick is delayed by more than this. It bounds the lateness of the timers that ComputeIdleTicks leaves out, such
    // as keep-alives, redials, health reports and auto-compaction.
    private const int IdleTicksMax = 11;

    // Whether the loop has handled more than periodic heartbeats and health reports since its last tick. The next tick
    // must then be on time, because it publishes the status and starts the ages of new leases.
    private bool _isActive = true;
    private bool _hasHeartbeat;

    /// <summary>How many of the next ticks may be delivered late, because nothing is due in them.</summary>
    public int IdleTicks { get; private set; }

    // Records whether anything but routine heartbeats and health reports has happened since the last tick.
    private void NoteActivity()
    {
        if (_turn.Ticks > 0)
        {
            _isActive = false;
            _hasHeartbeat = false;
        }

        _isActive = _isActive || _turn.Persisted > _persisted || _turn.Applied > _applied
            || _turn.Inputs.Count + _turn.Proposals.Count + _turn.Reads.Count + _turn.Forwards.Count > 0;
        for (var i = 0; i < _turn.Frames.Count && !_isActive; i++)
        {
            // A second heartbeat within a tick is for a read at the leader, and many more may follow.
            var kind = PeerFrame.KindOf(_turn.Frames[i].Body.Span);
            if (kind == PeerFrameKind.HeartbeatRequest)
            {
                _isActive = _hasHeartbeat;
                _hasHeartbeat = true;
            }
            else
            {
                _isActive = kind is not (PeerFrameKind.HeartbeatResponse or PeerFrameKind.Vitals);
            }
        }
    }

    private void PlanIdleTicks()
    {
        IdleTicks = _isActive ? 0 : ComputeIdleTicks();
        if (IdleTicks > 0 && _turn.Frames.Count > 0 && _core.Leader != _context.Self)
        {
            // No tick will soon publish that the leader was heard.
            _membership.PublishStatus();
        }
    }

    private int ComputeIdleTicks()
    {
        var isIdle = _core.IsIdle && _requests.IsIdle && _membership.IsIdle && !_log.NoSpace
            && !_ready.Appends.HasWaiting && (_core.Leader == _context.Self || _link.IsUp(_core.Leader));
        if (!isIdle)
        {
            return 0;
        }

        // The tick at which the earliest timer is due must be on time, so only those before it may be late.
        var dueTick = Math.Min(_health.DueTick, _background.DueTick);
        var dueIn = Math.Min(
            dueTick - _context.Clock.Now, Math.Min(_core.TicksUntilDue, _internalProposals.TicksUntilDue));
        return (int)Math.Clamp(dueIn - 1, 0, IdleTicksMax);
    }
}
