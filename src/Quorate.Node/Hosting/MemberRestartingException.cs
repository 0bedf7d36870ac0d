namespace Quorate.Node;

/// <summary>
/// There is no member to ask for a moment: it becomes another one, has just started, or waits for its repair. Nothing
/// was done, and the request may be sent again.
/// </summary>
public sealed class MemberRestartingException(string why) : Exception(why)
{
    /// <summary>The node takes another identity just now.</summary>
    public MemberRestartingException()
        : this("this node is switching to a new member identity; try again")
    {
    }

    /// <summary>Whether the member is still applying the entries that it had before it started.</summary>
    internal bool IsStarting { get; init; }
}
