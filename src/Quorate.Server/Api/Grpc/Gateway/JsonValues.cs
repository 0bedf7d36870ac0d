using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Grpc.Core;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Splits a byte stream into JSON values, and returns each as soon as it is complete.</summary>
/// <param name="input">The stream to read.</param>
/// <param name="bytesMax">The size limit of one value.</param>
/// <param name="memory">Reserves memory for the value being read; null if the transport accounts for it.</param>
internal sealed class JsonValues(PipeReader input, int bytesMax, MemoryReservation? memory = null)
{
    // Matches protobuf's limit of 100 nested messages. That allows 50 nested transactions of two messages each, and
    // each transaction takes three JSON levels.
    private const int DepthMax = 150;

    private static readonly JsonReaderOptions Form = new() { MaxDepth = DepthMax, AllowMultipleValues = true };

    // The scan position in the current value, so that a value that arrives in pieces is scanned only once.
    private JsonReaderState _state = new(Form);
    private long _scanned;
    private bool _isCopy;

    /// <summary>The next value; null at the end.</summary>
    /// <exception cref="RpcException">The input is not valid JSON, or the value is too large.</exception>
    public async ValueTask<JsonDocument?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var (consumed, examined) = (read.Buffer.Start, read.Buffer.End);
            try
            {
                if (memory?.TryReserve(read.Buffer.Length) == false)
                {
                    consumed = examined;
                    throw new OverBudgetException(memory.Reject());
                }

                if (Scan(read.Buffer, read.IsCompleted))
                {
                    var value = read.Buffer.Slice(0, _scanned);
                    memory?.Resize(read.Buffer.Length);
                    (consumed, examined, _scanned, _state) = (value.End, value.End, 0, new JsonReaderState(Form));
                    return JsonDocument.Parse(value.ToArray(), new JsonDocumentOptions { MaxDepth = DepthMax });
                }

                if (read.IsCompleted)
                {
                    return null;
                }
            }
            catch (JsonException fault)
            {
                throw new RpcException(
                    new Status(StatusCode.InvalidArgument, $"the request is not valid JSON: {fault.Message}"));
            }
            finally
            {
                Advance(read, consumed, examined);
            }
        }
    }

    // Advances the reader. Once the whole body has arrived, it moves the unread bytes to a copy and reads on from
    // there, because Kestrel logs an exception if a client disconnects with bytes unread. A trailing newline, for
    // example, would otherwise stay unread throughout a long call.
    private void Advance(in ReadResult read, SequencePosition consumed, SequencePosition examined)
    {
        if (_isCopy || !read.IsCompleted || read.Buffer.Slice(consumed) is not { IsEmpty: false } rest)
        {
            input.AdvanceTo(consumed, examined);
            return;
        }

        var copy = PipeReader.Create(new ReadOnlySequence<byte>(rest.ToArray()));
        input.AdvanceTo(read.Buffer.End);
        (input, _isCopy) = (copy, true);
    }

    private bool Scan(ReadOnlySequence<byte> bytes, bool isLast)
    {
        var reader = new Utf8JsonReader(bytes.Slice(_scanned), isLast, _state);
        var isWhole = false;
        while (!isWhole && reader.Read())
        {
            isWhole = reader is
            {
                CurrentDepth: 0, TokenType: not (JsonTokenType.StartObject or JsonTokenType.StartArray),
            };
        }

        _scanned += reader.BytesConsumed;
        _state = reader.CurrentState;
        return (isWhole ? _scanned : bytes.Length) <= bytesMax
            ? isWhole
            : throw new RpcException(new Status(
                StatusCode.ResourceExhausted, $"the request is larger than {bytesMax} bytes; see --max-request-bytes"));
    }
}
