namespace Quorate.Mvcc;

/// <summary>
/// One member's size limits for commands, checked before proposing. Members may have different limits, because every
/// command in the log is applied.
/// </summary>
/// <param name="BytesMax">The maximum size of a command in bytes, including its header.</param>
/// <param name="TxnOperationsMax">
/// The maximum number of compares, or of operations per branch. A nested transaction gets what its parent leaves.
/// </param>
public sealed record CommandBounds(int BytesMax, int TxnOperationsMax)
{
    /// <summary>The defaults, which are etcd's.</summary>
    public static CommandBounds Usual { get; } = new(CommandLimits.BytesMax, CommandLimits.TxnOperationsMax);
}
