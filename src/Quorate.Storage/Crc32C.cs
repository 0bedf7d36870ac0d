using System.Numerics;

namespace Quorate.Storage;

/// <summary>CRC-32C (Castagnoli).</summary>
public static class Crc32C
{
    /// <summary>The state before the first byte.</summary>
    public const uint Start = 0xFFFF_FFFF;

    /// <summary>The checksum of a whole piece.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Finish(Append(Start, bytes));

    /// <summary>The checksum that belongs to a state.</summary>
    public static uint Finish(uint state) => ~state;

    /// <summary>The state after more bytes.</summary>
    public static uint Append(uint state, ReadOnlySpan<byte> bytes) => Crc32CLanes.Append(state, bytes);

    /// <summary>The state after one number, little endian.</summary>
    public static uint Append(uint state, uint number) => BitOperations.Crc32C(state, number);
}
