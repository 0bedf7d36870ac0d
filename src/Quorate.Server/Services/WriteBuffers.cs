using System.Buffers;

namespace Quorate.Server.Services;

/// <summary>
/// Buffers that a write holds while it waits for its outcome. Hundreds of writes wait at once, and the shared pool
/// keeps only a few dozen arrays of each size. This pool keeps at most 8 MiB.
/// </summary>
internal static class WriteBuffers
{
    /// <summary>Larger buffers come from the shared pool.</summary>
    public const int SmallBytesMax = 4096;

    private static readonly ArrayPool<byte> Small = ArrayPool<byte>.Create(SmallBytesMax, maxArraysPerBucket: 1024);

    public static byte[] Rent(int length) => PoolOf(length).Rent(length);

    public static void Return(byte[] buffer) => PoolOf(buffer.Length).Return(buffer);

    private static ArrayPool<byte> PoolOf(int length) => length <= SmallBytesMax ? Small : ArrayPool<byte>.Shared;
}
