namespace Quorate.Node;

/// <summary>
/// Lets a node change its identity, for example to join another cluster, only if it has no data. Before checking for
/// data, it blocks new log entries and waits for those in flight. Owned by the node loop.
/// </summary>
internal sealed class IdentityChangeGuard(GroupContext context, CoreView core)
{
    // An identity change is abandoned after this many election timeouts. If a cluster requested the change in order to
    // add this node, that cluster will ask again.
    private const int TimeoutsMax = 3;
    private Action<bool>? _callback;
    private long _ends;
    private bool _hasLeft;

    /// <summary>
    /// Whether new log entries are blocked, because the node is changing its identity or has done so.
    /// </summary>
    public bool IsUnderWay => _hasLeft || IsUndecided;

    /// <summary>Whether an identity change is still waiting for the check that the node has no data.</summary>
    public bool IsUndecided => _callback is not null;

    /// <summary>
    /// Starts checking that the node has no data. The callback gets true if the identity change may proceed, in which
    /// case the node rejects all further writes. It gets false if the node keeps its identity.
    /// </summary>
    public void Begin(Action<bool> callback)
    {
        _callback = callback;
        _ends = context.Clock.Now + (TimeoutsMax * context.Options.ElectionTicks);
    }

    /// <summary>Allows the change immediately, for a node that has never participated in Raft.</summary>
    public void LeaveAtOnce(Action<bool> callback)
    {
        _hasLeft = true;
        callback(true);
    }

    /// <summary>Finishes the check once no entries are in flight, or on timeout.</summary>
    public void Step(bool isEmpty)
    {
        if (core.IsIdle)
        {
            End(isEmpty);
        }
        else if (context.Clock.Now >= _ends)
        {
            End(hasLeft: false);
        }
    }

    /// <summary>Abandons the change, because the node is stopping.</summary>
    public void Stop() => End(hasLeft: false);

    /// <inheritdoc/>
    public override string ToString() => _hasLeft ? "has left" : IsUndecided ? $"leaves by tick {_ends}" : "stays";

    private void End(bool hasLeft)
    {
        if (_callback is { } callback)
        {
            _callback = null;
            _hasLeft = hasLeft;
            callback(hasLeft);
        }
    }
}
