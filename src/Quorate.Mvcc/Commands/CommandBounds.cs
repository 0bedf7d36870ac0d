namespace Quorate.Mvcc;

/// <summary>
/// One member's size limits for commands. They are checked only before proposing, never when a command is applied, so
/// members can have different limits without diverging.
/// </summary>
/// <param name="BytesMax">The maximum size of a command in bytes, including its header.</param>
/// <param name="TxnOperationsMax">
/// The maximum number of compares, or of operations per branch. A nested transaction's limit is reduced by the
/// number that its parent uses.
/// </param>
public sealed record CommandBounds(int BytesMax, int TxnOperationsMax)
{
    /// <summary>The defaults, which are etcd's.</summary>
    public static CommandBounds Usual { get; } = new(CommandLimits.BytesMax, CommandLimits.TxnOperationsMax);
}
