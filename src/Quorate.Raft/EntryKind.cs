namespace Quorate.Raft;

/// <summary>What an entry carries. The numbers are part of the log format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum EntryKind : byte
{
    /// <summary>An empty entry, the first of each term (thesis 3.6.2, 6.4).</summary>
    Noop = 1,

    /// <summary>A command of the state machine.</summary>
    Command = 2,

    /// <summary>A cluster configuration, which takes effect when it is appended (thesis 4.1).</summary>
    ConfigChange = 3,
}
