using System.Numerics;
using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>CRC-32C (Castagnoli) by the processor's own instruction, eight bytes at a time.</summary>
/// <remarks>
/// The instruction takes three cycles, and a new one can begin with each. So a long piece is summed in three lanes at
/// once. The sum is linear: the state of one lane, moved over as many zeros as the next lane has bytes, adds to that
/// lane's own.
/// </remarks>
public static class Crc32C
{
    /// <summary>The state before the first byte.</summary>
    public const uint Start = 0xFFFF_FFFF;

    private const int LaneWords = 32;

    // For each byte of a state, and each of its values: what a lane of zeros makes of it.
    private static readonly uint[] OverLane = ComputeOverLane();

    /// <summary>The checksum of a whole piece.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Finish(Append(Start, bytes));

    /// <summary>The checksum that belongs to a state.</summary>
    public static uint Finish(uint state) => ~state;

    /// <summary>The state after more bytes.</summary>
    public static uint Append(uint state, ReadOnlySpan<byte> bytes)
    {
        // Little endian words: all systems .NET 10 runs Quorate on are little endian.
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        for (; words.Length >= 3 * LaneWords; words = words[(3 * LaneWords)..])
        {
            state = AppendLanes(state, words[..(3 * LaneWords)]);
        }

        foreach (var word in words)
        {
            state = BitOperations.Crc32C(state, word);
        }

        foreach (var rest in bytes[^(bytes.Length % sizeof(ulong))..])
        {
            state = BitOperations.Crc32C(state, rest);
        }

        return state;
    }

    /// <summary>The state after one number, little endian.</summary>
    public static uint Append(uint state, uint number) => BitOperations.Crc32C(state, number);

    private static uint AppendLanes(uint first, ReadOnlySpan<ulong> words)
    {
        uint second = 0, third = 0;
        for (var at = 0; at < LaneWords; at++)
        {
            first = BitOperations.Crc32C(first, words[at]);
            second = BitOperations.Crc32C(second, words[at + LaneWords]);
            third = BitOperations.Crc32C(third, words[at + (2 * LaneWords)]);
        }

        return MoveOverLane(MoveOverLane(first) ^ second) ^ third;
    }

    private static uint MoveOverLane(uint state) =>
        OverLane[(byte)state] ^ OverLane[256 + (byte)(state >> 8)]
        ^ OverLane[512 + (byte)(state >> 16)] ^ OverLane[768 + (state >> 24)];

    private static uint[] ComputeOverLane()
    {
        var table = new uint[sizeof(uint) * 256];
        for (var at = 0; at < table.Length; at++)
        {
            table[at] = (uint)(at % 256) << (8 * (at / 256));
            for (var word = 0; word < LaneWords; word++)
            {
                table[at] = BitOperations.Crc32C(table[at], 0UL);
            }
        }

        return table;
    }
}
