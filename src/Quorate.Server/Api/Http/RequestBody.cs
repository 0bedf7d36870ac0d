using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>A whole request body in contiguous memory, which is released on disposal.</summary>
/// <remarks>Most bodies arrive in one read, and are used in the receive buffer without a copy.</remarks>
internal sealed class RequestBody : IDisposable
{
    private readonly PipeReader _reader;
    private readonly MemoryReservation? _memory;
    private readonly SequencePosition _end;
    private readonly byte[]? _rented;

    private RequestBody(PipeReader reader, ReadOnlySequence<byte> bytes, MemoryReservation? memory)
    {
        (_reader, _memory) = (reader, memory);
        _end = bytes.End;
        if (bytes.IsSingleSegment)
        {
            Bytes = bytes.First;
            return;
        }

        var length = (int)bytes.Length;
        _rented = ArrayPool<byte>.Shared.Rent(length);
        bytes.CopyTo(_rented);
        Bytes = _rented.AsMemory(0, length);
    }

    /// <summary>The bytes, which are valid until the body is disposed.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The body as UTF-8 text without a byte order mark.</summary>
    public ReadOnlyMemory<byte> Text => BodyText.ToUtf8(Bytes);

    /// <summary>Reads the body, at most <paramref name="bytesMax"/> bytes of it.</summary>
    /// <returns>Null if the body exceeds the limit. Reading stops as soon as it does.</returns>
    /// <exception cref="OverBudgetException">It does not fit in the memory budget.</exception>
    public static async ValueTask<RequestBody?> ReadAsync(
        HttpRequest request, int bytesMax, CancellationToken cancellationToken)
    {
        if (request.ContentLength > bytesMax)
        {
            return null;
        }

        var isSmall = request.ContentLength <= MemoryReservation.FreeBytes;
        var memory = isSmall ? null : BodyMemory.For(request.HttpContext, request.BodyReader);
        RequestBody? body = null;
        try
        {
            if (memory is not null && !await memory.ReserveAsync(request.ContentLength ?? 0, cancellationToken))
            {
                throw new OverBudgetException(memory.Reject());
            }

            body = await ReadAsync(request.BodyReader, bytesMax, memory, cancellationToken);
            HttpCallers.CountBody(request.HttpContext, body?.Bytes.Length ?? 0);
            return body;
        }
        finally
        {
            if (body is null)
            {
                memory?.Dispose();
            }
        }
    }

    private static async ValueTask<RequestBody?> ReadAsync(
        PipeReader reader, int bytesMax, MemoryReservation? memory, CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await reader.ReadAsync(cancellationToken);
            if (result.Buffer.Length > bytesMax)
            {
                // The HTTP server reads and discards the rest of the oversized body.
                reader.AdvanceTo(result.Buffer.End);
                return null;
            }

            if (memory?.TryReserve(result.Buffer.Length) == false)
            {
                reader.AdvanceTo(result.Buffer.End);
                throw new OverBudgetException(memory.Reject());
            }

            if (result.IsCompleted)
            {
                return new RequestBody(reader, result.Buffer, memory);
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    /// <summary>Reads the body, and fails the request with 413 if it is too large.</summary>
    /// <exception cref="BadHttpRequestException">The body exceeds the limit.</exception>
    public static async ValueTask<RequestBody> RequireAsync(
        HttpRequest request, int bytesMax, CancellationToken cancellationToken) =>
        await ReadAsync(request, bytesMax, cancellationToken)
        ?? throw new BadHttpRequestException(
            $"the body is larger than {bytesMax} bytes", StatusCodes.Status413PayloadTooLarge);

    /// <inheritdoc/>
    public void Dispose()
    {
        _memory?.Dispose();
        _reader.AdvanceTo(_end);
        if (_rented is not null)
        {
            ArrayPool<byte>.Shared.Return(_rented);
        }
    }
}
