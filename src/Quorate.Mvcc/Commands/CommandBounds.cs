namespace Quorate.Mvcc;

/// <summary>
/// One member's size limits for commands. They are checked only before proposing, never when a command is applied, so
/// members can have different limits without diverging.
/// </summary>
/// <param name="BytesMax">The maximum size of a command in bytes, including its header.</param>
/// <param name="TxnOperationsMax">
/// The maximum number of compares in a transaction, and of operations in each of its branches. A nested transaction
/// gets only the part of this limit that its parent has not used.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CommandBounds(int BytesMax, int TxnOperationsMax)
{
    /// <summary>The defaults, which are etcd's.</summary>
    public static CommandBounds Usual { get; } = new(CommandLimits.BytesMax, CommandLimits.TxnOperationsMax);
}
