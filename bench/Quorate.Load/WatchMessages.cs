using System.Buffers.Binary;

namespace Quorate.Load;

/// <summary>Counts the events in the messages of a watch, which come in pieces of any size.</summary>
internal sealed class WatchMessages
{
    private const byte EventsTag = 0x5A;
    private readonly OutputBytes _unread = new();

    /// <summary>The number of messages so far, including one for the creation of each watcher.</summary>
    public long Messages { get; private set; }

    public long Events { get; private set; }

    public void Take(ReadOnlySpan<byte> data)
    {
        if (_unread.Length == 0)
        {
            _unread.Append(Read(data));
            return;
        }

        _unread.Append(data);
        var rest = Read(_unread.Written.Span);
        if (rest.Length < _unread.Length)
        {
            _unread.Clear();
            _unread.Append(rest);
        }
    }

    private ReadOnlySpan<byte> Read(ReadOnlySpan<byte> data)
    {
        while (data.Length >= GrpcRequests.HeadBytes
            && BinaryPrimitives.ReadInt32BigEndian(data[1..]) is var length
            && data.Length - GrpcRequests.HeadBytes >= length)
        {
            Messages++;
            Events += GrpcRequests.CountFields(data.Slice(GrpcRequests.HeadBytes, length), EventsTag);
            data = data[(GrpcRequests.HeadBytes + length)..];
        }

        return data;
    }
}
