using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Quorate.Mvcc;

/// <summary>
/// Changes the policy of a prefix or a user. <c>First</c>, <c>Second</c> and <c>Third</c> are the three optional
/// parameters of <see cref="ForPrefix"/> or <see cref="ForUser"/>, in order. Null keeps a setting and 0 clears it. A
/// policy without settings is removed.
/// </summary>
internal sealed record PolicyCommand(bool IsForUser, ReadOnlyMemory<byte> Name, long? First, long? Second, long? Third)
    : Command
{
    public const long KeepSecondsMax = 36_525L * 24 * 60 * 60;

    /// <summary>The number that an encoded command uses to mean "leave this setting unchanged".</summary>
    public const long Unchanged = -1;

    private const int FixedBytes = 1 + (3 * sizeof(long)) + sizeof(ushort);

    /// <summary>The size of the command's body.</summary>
    public int Length => FixedBytes + Name.Length;

    /// <summary>Why the command is invalid, or null.</summary>
    public string? Problem =>
        Name.Length > AuthLimits.NameBytesMax
            ? $"the prefix or user of a policy must have at most {AuthLimits.NameBytesMax} bytes"
        : IsForUser && (Name.IsEmpty || Name.Span[0] == 0 || !Utf8.IsValid(Name.Span))
            ? "the user of a policy must be a user's name or a client's address"
        : First < 0 || Second < 0 || Third < 0 ? "a setting of a policy must not be negative; use 0 to clear it"
        : !IsForUser && First > KeepSecondsMax ? "history can be kept for at most 100 years"
        : null;

    public static PolicyCommand ForPrefix(
        ReadOnlyMemory<byte> prefix, long? keepHistorySeconds = null, long? maxBytes = null, long? maxKeys = null) =>
        new(IsForUser: false, prefix, keepHistorySeconds, maxBytes, maxKeys);

    public static PolicyCommand ForUser(
        string user, long? maxRequestsPerSecond = null, long? maxWatchers = null, long? maxLeases = null) =>
        new(IsForUser: true, Encoding.UTF8.GetBytes(user), maxRequestsPerSecond, maxWatchers, maxLeases);

    /// <summary>Writes the command's body.</summary>
    public void Write(Span<byte> target)
    {
        target[0] = IsForUser ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(target[1..], First ?? Unchanged);
        BinaryPrimitives.WriteInt64LittleEndian(target[9..], Second ?? Unchanged);
        BinaryPrimitives.WriteInt64LittleEndian(target[17..], Third ?? Unchanged);
        BinaryPrimitives.WriteUInt16LittleEndian(target[25..], checked((ushort)Name.Length));
        Name.Span.CopyTo(target[FixedBytes..]);
    }
}
