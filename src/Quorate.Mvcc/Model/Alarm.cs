namespace Quorate.Mvcc;

/// <summary>The kind of an alarm. The values match etcd's and are part of the formats.</summary>
public enum AlarmKind : byte
{
    /// <summary>The state exceeds a member's quota, or the disks are nearly full. Puts are rejected.</summary>
    NoSpace = 1,

    /// <summary>
    /// The members' states differ, so all writes are rejected. A self-clearing alarm of this kind blocks nothing; it
    /// only names a member that is out of service and being repaired.
    /// </summary>
    Corrupt = 2,
}

/// <summary>An alarm that a member has raised for the whole cluster.</summary>
/// <param name="MemberId">The member.</param>
/// <param name="Kind">The kind of alarm.</param>
public readonly record struct Alarm(ulong MemberId, AlarmKind Kind)
{
    private const byte ClearsItselfFlag = 0x80;

    /// <summary>Encodes an alarm kind for commands and snapshot rows.</summary>
    internal static byte ByteOf(AlarmKind kind, bool clearsItself) =>
        (byte)((byte)kind | (clearsItself ? ClearsItselfFlag : 0));

    /// <summary>Decodes an alarm kind. Returns false if it is unknown.</summary>
    internal static bool TryReadKind(byte value, out AlarmKind kind, out bool clearsItself)
    {
        kind = (AlarmKind)(value & ~ClearsItselfFlag);
        clearsItself = (value & ClearsItselfFlag) != 0;
        return kind is AlarmKind.NoSpace or AlarmKind.Corrupt;
    }
}
