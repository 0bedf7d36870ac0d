using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tracks the callers that wait for a leadership transfer to succeed or fail. Owned by the node loop.
/// </summary>
internal sealed class LeaderTransfers(GroupContext context, CoreView core)
{
    private readonly List<Action<TransferRefusal?>> _waiting = [];

    /// <summary>
    /// Registers a caller. <paramref name="rejected"/> is the core's rejection, or null if the transfer started.
    /// </summary>
    public void Asked(Action<TransferRefusal?> callback, TransferRefusal? rejected)
    {
        if (rejected is null)
        {
            _waiting.Add(callback);
        }
        else
        {
            context.Completions.Add(callback, rejected);
        }
    }

    /// <summary>
    /// Notifies the waiting callers once the transfer is over. They get null (success) if this member is no longer the
    /// leader. If it still leads, the transfer timed out, and they get <c>TransferRefusal.UnderWay</c>.
    /// </summary>
    public void Step()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        var leads = core.Leader == context.Self;
        if (!leads || core.TransferTarget == NodeId.None)
        {
            CompleteAll(leads ? TransferRefusal.UnderWay : null);
        }
    }

    /// <summary>Fails all pending transfers.</summary>
    public void Stop() => CompleteAll(TransferRefusal.NotLeader);

    /// <inheritdoc/>
    public override string ToString() => $"{_waiting.Count} wait for a transfer";

    private void CompleteAll(TransferRefusal? rejected)
    {
        foreach (var callback in _waiting)
        {
            context.Completions.Add(callback, rejected);
        }

        _waiting.Clear();
    }
}
