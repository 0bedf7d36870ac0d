namespace Quorate.Node;

/// <summary>
/// The store is unavailable for a moment: the member is being replaced, has just started, is installing a snapshot or
/// is waiting for its repair. Nothing was done, and the request may be sent again.
/// </summary>
public sealed class MemberRestartingException(string why) : Exception(why)
{
    /// <summary>Creates the exception for a node that is changing its identity.</summary>
    public MemberRestartingException()
        : this("this node is switching to a new member identity; try again")
    {
    }

    /// <summary>
    /// Whether the member is loading its log or a snapshot. A health check may accept this state, because restarting
    /// the process would only delay the loading.
    /// </summary>
    internal bool IsStarting { get; init; }
}
