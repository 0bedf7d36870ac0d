using Google.Protobuf;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>A copy of a request's bytes. It stands in for the message, which is parsed only if it is needed.</summary>
internal sealed class RequestBytes
{
    private readonly MessageParser _parser;
    private byte[] _buffer;

    public RequestBytes(MessageParser parser, ReadOnlySpan<byte> bytes)
    {
        (_parser, Length) = (parser, bytes.Length);
        _buffer = IsPooled ? WriteBuffers.Rent(Length) : GC.AllocateUninitializedArray<byte>(Length);
        bytes.CopyTo(_buffer);
    }

    public int Length { get; }

    /// <summary>A reader of the request's protobuf fields, whose bytes are valid until <see cref="Release"/>.</summary>
    public FieldReader Fields => new(_buffer, 0, Length);

    public IMessage Message => field ??= _parser.ParseFrom(_buffer, 0, Length);

    // Only small requests use pooled buffers. A pooled buffer can be twice as large as the request, and the memory
    // budget would not count the excess.
    private bool IsPooled => Length <= WriteBuffers.SmallBytesMax;

    /// <summary>
    /// Lets another request reuse the buffer. Without this call, it is garbage collected. After a failed write, a disk
    /// read or an audit record may still need the bytes.
    /// </summary>
    public void Release()
    {
        if (IsPooled)
        {
            WriteBuffers.Return(_buffer);
        }

        _buffer = [];
    }
}
