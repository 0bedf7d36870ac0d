using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Quorate.Mvcc;

/// <summary>
/// Changes the policy of a prefix or a user. Null keeps a setting and 0 clears it. A policy without any is removed.
/// </summary>
internal sealed record PolicyCommand(
    bool IsForUser, ReadOnlyMemory<byte> Name, long? KeepHistorySeconds = null, long? MaxBytes = null,
    long? MaxKeys = null, long? MaxRequestsPerSecond = null, long? MaxWatchers = null, long? MaxLeases = null) : Command
{
    public const long KeepSecondsMax = 36_525L * 24 * 60 * 60;

    /// <summary>The number that an encoded command uses to mean "leave this setting unchanged".</summary>
    public const long Unchanged = -1;

    private const int FixedBytes = 1 + (3 * sizeof(long)) + sizeof(ushort);

    /// <summary>The size of the command's body.</summary>
    public int Length => FixedBytes + Name.Length;

    /// <summary>The settings of this kind of policy, in their encoded order.</summary>
    public long?[] Settings =>
        IsForUser ? [MaxRequestsPerSecond, MaxWatchers, MaxLeases] : [KeepHistorySeconds, MaxBytes, MaxKeys];

    /// <summary>Why the command is invalid, or null.</summary>
    public string? Problem
    {
        get
        {
            if (Name.Length > AuthLimits.NameBytesMax)
            {
                return $"the prefix or user of a policy must have at most {AuthLimits.NameBytesMax} bytes";
            }

            if (IsForUser && (Name.IsEmpty || Name.Span[0] == 0 || !Utf8.IsValid(Name.Span)))
            {
                return "the user of a policy must be a user's name or a client's address";
            }

            if (Settings.Min() < 0)
            {
                return "a setting of a policy must not be negative; use 0 to clear it";
            }

            return KeepHistorySeconds > KeepSecondsMax ? "history can be kept for at most 100 years" : null;
        }
    }

    public static PolicyCommand ForPrefix(
        ReadOnlyMemory<byte> prefix, long? keepHistorySeconds = null, long? maxBytes = null, long? maxKeys = null) =>
        new(IsForUser: false, prefix, keepHistorySeconds, maxBytes, maxKeys);

    public static PolicyCommand ForUser(
        string user, long? maxRequestsPerSecond = null, long? maxWatchers = null, long? maxLeases = null) =>
        Of(isForUser: true, Encoding.UTF8.GetBytes(user), [maxRequestsPerSecond, maxWatchers, maxLeases]);

    public static PolicyCommand Of(bool isForUser, ReadOnlyMemory<byte> name, long?[] settings) => isForUser
        ? new(isForUser, name, MaxRequestsPerSecond: settings[0], MaxWatchers: settings[1], MaxLeases: settings[2])
        : ForPrefix(name, settings[0], settings[1], settings[2]);

    /// <summary>Writes the command's body.</summary>
    public void Write(Span<byte> target)
    {
        target[0] = IsForUser ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(target[1..], Settings[0] ?? Unchanged);
        BinaryPrimitives.WriteInt64LittleEndian(target[9..], Settings[1] ?? Unchanged);
        BinaryPrimitives.WriteInt64LittleEndian(target[17..], Settings[2] ?? Unchanged);
        BinaryPrimitives.WriteUInt16LittleEndian(target[25..], checked((ushort)Name.Length));
        Name.Span.CopyTo(target[FixedBytes..]);
    }
}
