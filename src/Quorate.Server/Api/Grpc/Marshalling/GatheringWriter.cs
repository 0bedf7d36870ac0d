using System.Buffers;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>Batches small writes to a response, because each call to its writer takes the stream's locks.</summary>
internal ref struct GatheringWriter(IBufferWriter<byte> output)
{
    // The minimum buffer size to request from the writer. Without it, a disconnected client's stream would return
    // one-byte buffers, and the response would be copied byte by byte.
    public const int SpaceMin = 1024;

    private Span<byte> _space;
    private int _used;

    public void Write(scoped ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_used == _space.Length)
            {
                End();
                _space = output.GetSpan(SpaceMin);
            }

            var count = Math.Min(bytes.Length, _space.Length - _used);
            bytes[..count].CopyTo(_space[_used..]);
            bytes = bytes[count..];
            _used += count;
        }
    }

    /// <summary>Commits the buffered bytes to the writer.</summary>
    public void End()
    {
        if (_used > 0)
        {
            output.Advance(_used);
        }

        _space = [];
        _used = 0;
    }
}
