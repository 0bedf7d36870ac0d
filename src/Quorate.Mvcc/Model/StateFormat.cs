namespace Quorate.Mvcc;

/// <summary>The constants of docs/format/state.md, and its checksum.</summary>
internal static class StateFormat
{
    public const ushort Version = 2;
    public const ushort MetaVersion = 1;
    public const ushort KvVersion = 1;
    public const int RowBytesMax = 80 << 20;

    public const int KvFixedBytes = 8 + 4 + 1 + 8 + 8 + 8 + 4;
    public const byte TombstoneFlag = 1;
    public const byte StampFlag = 2;
    public const byte EndFlag = 4;

    public const string Meta = "meta";
    public const string Kv = "kv";

    public static ReadOnlySpan<byte> Magic => "QRMSTATE"u8;

    /// <summary>Extends a CRC-32C with more bytes. The initial value is 0.</summary>
    public static uint Checksum(uint checksum, ReadOnlySpan<byte> bytes) => ~Crc32CLanes.Append(~checksum, bytes);
}
