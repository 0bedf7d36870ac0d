using System.Numerics;

namespace Quorate.Storage;

/// <summary>CRC-32C (Castagnoli).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Crc32C
{
    /// <summary>The state before the first byte.</summary>
    public const uint Start = 0xFFFF_FFFF;

    /// <summary>Computes the checksum of a buffer.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Finish(Append(Start, bytes));

    /// <summary>Converts a running state to the final checksum.</summary>
    public static uint Finish(uint state) => ~state;

    /// <summary>Adds bytes to a running CRC state.</summary>
    public static uint Append(uint state, ReadOnlySpan<byte> bytes) => Crc32CLanes.Append(state, bytes);

    /// <summary>Adds a little-endian number to a running CRC state.</summary>
    public static uint Append(uint state, uint number) => BitOperations.Crc32C(state, number);
}
