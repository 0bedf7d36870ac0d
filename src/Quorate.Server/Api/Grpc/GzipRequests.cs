using System.Buffers.Binary;
using System.IO.Compression;
using Grpc.Core;
using Grpc.Net.Compression;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Decompresses gzip request messages. The gRPC package's own provider inflates a message completely before its size
/// is checked, and accepts a truncated one. Responses are never compressed.
/// </summary>
/// <param name="bytesMax">The largest message after decompression.</param>
internal sealed class GzipRequests(int bytesMax) : ICompressionProvider
{
    // RFC 1952: ten bytes of header, then a CRC and the uncompressed size at the end.
    private const int FramingBytes = 18;

    // The current call's memory reservation. It is async-local, because Grpc.AspNetCore does not pass the call to a
    // compression provider.
    private static readonly AsyncLocal<MemoryReservation?> CallMemory = new();

    /// <inheritdoc/>
    public string EncodingName => "gzip";

    /// <summary>
    /// Serves a call, and charges its most recently decompressed message to the connection's memory account.
    /// </summary>
    public static async Task ServeAsync(HttpContext http, RequestDelegate serve)
    {
        using var memory = http.Features.Get<MemoryReservation>() is { } response
            ? new MemoryReservation(response.Account) { Weight = 2 }
            : null;
        CallMemory.Value = memory;
        await serve(http);
    }

    /// <inheritdoc/>
    public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
        new GZipStream(stream, compressionLevel ?? CompressionLevel.Fastest, leaveOpen: true);

    /// <inheritdoc/>
    public Stream CreateDecompressionStream(Stream stream)
    {
        var packed = new MemoryStream();
        stream.CopyTo(packed);
        if (packed.Length < FramingBytes)
        {
            // .NET clients compress an empty message to no bytes at all.
            return packed.Length == 0 ? packed : throw Invalid();
        }

        // Check the declared size before decompressing, and verify it afterwards.
        var trailer = packed.GetBuffer().AsSpan((int)packed.Length - sizeof(uint));
        var size = BinaryPrimitives.ReadUInt32LittleEndian(trailer);
        if (size > bytesMax)
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted,
                $"grpc: received message after decompression larger than max ({size} vs. {bytesMax})"));
        }

        if (CallMemory.Value is { } memory)
        {
            memory.Resize(0);
            if (!memory.TryReserve(size))
            {
                throw new OverBudgetException(memory.Reject());
            }
        }

        packed.Position = 0;
        return new MemoryStream(Inflate(packed, (int)size), writable: false);
    }

    private static byte[] Inflate(Stream packed, int size)
    {
        try
        {
            var message = new byte[size];
            using var gzip = new GZipStream(packed, CompressionMode.Decompress);
            gzip.ReadExactly(message);
            return gzip.ReadByte() < 0 ? message : throw Invalid();
        }
        catch (Exception fault) when (fault is InvalidDataException or EndOfStreamException)
        {
            throw Invalid();
        }
    }

    private static RpcException Invalid() => new(
        new Status(
            StatusCode.Internal, "grpc: failed to decompress the received message: not a single complete gzip member"));
}
