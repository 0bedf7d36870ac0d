using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Shared;

/// <summary>Computes CRC-32C with the processor's instruction. Quorate.Mvcc compiles this file too.</summary>
/// <remarks>
/// The instruction takes three cycles, but a new one can start every cycle, so three adjacent blocks (lanes) are
/// processed at once. A CRC is linear, so lanes can be combined: extend one lane's state by a lane of zeros, then XOR
/// it with the next lane's state. Words are read as little endian, like every system that Quorate runs on.
/// </remarks>
internal static unsafe class Crc32CLanes
{
    private const int LaneBytes = 256;

    private interface IInstruction
    {
        static abstract ulong Add(ulong state, ulong word);
    }

    /// <summary>Adds bytes to a running CRC state.</summary>
    /// <remarks>
    /// This is faster than <c>AppendPortably</c> when compiled ahead of time: it checks for SSE 4.2 once per call
    /// instead of once per word.
    /// </remarks>
    public static uint Append(uint state, ReadOnlySpan<byte> bytes) =>
        Sse42.X64.IsSupported ? Append<X64>(state, bytes) : AppendPortably(state, bytes);

    /// <summary>Adds bytes to a running CRC state, on any processor.</summary>
    public static uint AppendPortably(uint state, ReadOnlySpan<byte> bytes) => Append<Portable>(state, bytes);

    private static uint Append<T>(ulong state, ReadOnlySpan<byte> bytes)
        where T : struct, IInstruction
    {
        fixed (byte* start = bytes)
        {
            var at = start;
            var end = start + bytes.Length;
            for (; end - at >= 3 * LaneBytes; at += 2 * LaneBytes)
            {
                ulong second = 0, third = 0;
                for (var laneEnd = at + LaneBytes; at < laneEnd; at += sizeof(ulong))
                {
                    state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at));
                    second = T.Add(second, Unsafe.ReadUnaligned<ulong>(at + LaneBytes));
                    third = T.Add(third, Unsafe.ReadUnaligned<ulong>(at + (2 * LaneBytes)));
                }

                state = Zeros.MoveOverLane(Zeros.MoveOverLane(state) ^ second) ^ third;
            }

            for (; end - at >= 4 * sizeof(ulong); at += 4 * sizeof(ulong))
            {
                state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at));
                state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at + sizeof(ulong)));
                state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at + (2 * sizeof(ulong))));
                state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at + (3 * sizeof(ulong))));
            }

            for (; end - at >= sizeof(ulong); at += sizeof(ulong))
            {
                state = T.Add(state, Unsafe.ReadUnaligned<ulong>(at));
            }

            for (; at < end; at++)
            {
                state = BitOperations.Crc32C((uint)state, *at);
            }

            return (uint)state;
        }
    }

    private readonly struct X64 : IInstruction
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static ulong Add(ulong state, ulong word) => Sse42.X64.Crc32(state, word);
    }

    private readonly struct Portable : IInstruction
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static ulong Add(ulong state, ulong word) => BitOperations.Crc32C((uint)state, word);
    }

    private static class Zeros
    {
        // Advances a CRC state over one lane of zeros. There are 256 entries for each of the state's four bytes, and
        // the XOR of the four lookups is the new state.
        private static readonly uint[] Table = ComputeTable();

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static ulong MoveOverLane(ulong state) =>
            Table[(byte)state] ^ Table[256 + (byte)(state >> 8)] ^ Table[512 + (byte)(state >> 16)]
            ^ Table[768 + (byte)(state >> 24)];

        private static uint[] ComputeTable()
        {
            var (table, lane) = (new uint[sizeof(uint) * 256], new byte[LaneBytes]);
            for (var at = 0; at < table.Length; at++)
            {
                table[at] = Append((uint)(at % 256) << (8 * (at / 256)), lane);
            }

            return table;
        }
    }
}
