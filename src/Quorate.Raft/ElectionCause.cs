namespace Quorate.Raft;

/// <summary>Why a member starts an election.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ElectionCause : byte
{
    /// <summary>No leader was heard for an election timeout.</summary>
    Silence = 1,

    /// <summary>The leader's process is gone, so there is no need to wait for a timeout.</summary>
    LeaderGone = 2,

    /// <summary>An election was requested on this member.</summary>
    Asked = 3,

    /// <summary>The process has just started and has not heard from a leader, so it uses a shorter timeout.</summary>
    Start = 4,
}
