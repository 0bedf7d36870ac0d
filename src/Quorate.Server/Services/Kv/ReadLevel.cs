namespace Quorate.Server.Services;

/// <summary>The consistency level of a read.</summary>
internal enum ReadLevel
{
    /// <summary>Linearizable: sees every write that was acknowledged before the read began.</summary>
    Default,

    /// <summary>Linearizable, like <c>Default</c>. It exists for compatibility, such as with raftdb clients.</summary>
    Consistent,

    /// <summary>Reads local state immediately, however stale it is, and reports its age.</summary>
    Stale,
}
