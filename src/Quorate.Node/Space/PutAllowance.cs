namespace Quorate.Node;

/// <summary>
/// The puts that may start after a checkpoint, even if the memory that it freed is in use again. Puts through other
/// members do not wait for this member's checkpoints, so they could otherwise take that memory every time.
/// </summary>
/// <param name="Checkpoint">Changes with each checkpoint that is saved.</param>
/// <param name="Bytes">How many bytes of puts may start. It is also the bound for those in flight.</param>
internal readonly record struct PutAllowance(long Checkpoint, long Bytes);
