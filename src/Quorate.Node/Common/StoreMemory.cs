using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The memory that a member's store uses, compared with the limit of its process.</summary>
/// <param name="UsedBytes">What the store uses.</param>
/// <param name="AlarmBytes">The memory usage at which puts are rejected.</param>
/// <param name="LimitBytes">The limit of the whole process.</param>
/// <param name="IsHigh">Whether the use is close enough to <paramref name="AlarmBytes"/> for a warning.</param>
/// <param name="ShortMember">
/// A member, possibly this one, that is so low on memory that puts are rejected; null if there is none.
/// </param>
internal sealed record StoreMemory(long UsedBytes, long AlarmBytes, long LimitBytes, bool IsHigh, NodeId? ShortMember);
