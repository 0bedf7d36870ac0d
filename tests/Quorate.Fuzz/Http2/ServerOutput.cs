using System.Buffers.Binary;
using Quorate.Server.Transport.Http2;

namespace Quorate.Fuzz.Http2;

/// <summary>What the server sent on one connection. Output that is not valid HTTP/2 fails the fuzz test.</summary>
internal sealed class ServerOutput
{
    private readonly HeaderDecoder _decoder = new();
    private readonly HashSet<int> _responded = [];
    private readonly HashSet<int> _ended = [];
    private readonly List<byte> _block = [];

    public ServerOutput(ReadOnlySpan<byte> sent)
    {
        while (!sent.IsEmpty)
        {
            FindingException.ThrowUnless(Frame.TryRead(sent, out var frame), "The server sent a truncated frame.");
            Add(frame);
            sent = sent[(Frame.HeadBytes + frame.Payload.Length)..];
        }
    }

    /// <summary>The headers and trailers of all streams.</summary>
    public List<HeaderField> Headers { get; } = [];

    /// <summary>The bodies of all streams.</summary>
    public List<byte> Data { get; } = [];

    /// <summary>The error code in the server's GOAWAY frame.</summary>
    public Http2Error Error { get; private set; }

    private void Add(in Frame frame)
    {
        if (frame.Type is FrameType.Data or FrameType.Headers)
        {
            FindingException.ThrowUnless(!_ended.Contains(frame.StreamId), "The server sent on a closed stream.");
            FindingException.ThrowUnless(
                !_responded.Add(frame.StreamId) || frame.Type == FrameType.Headers, "DATA came before HEADERS.");
            if (frame.Has(FrameFlags.EndStream))
            {
                _ended.Add(frame.StreamId);
            }
        }

        switch (frame.Type)
        {
            case FrameType.Data:
                Data.AddRange(frame.Payload);
                break;
            case FrameType.Headers or FrameType.Continuation:
                AddHeaders(frame);
                break;
            case FrameType.Reset:
                _ended.Add(frame.StreamId);
                break;
            case FrameType.WindowUpdate:
                FindingException.ThrowUnless(
                    BinaryPrimitives.ReadInt32BigEndian(frame.Payload) > 0, "A window increment is not positive.");
                break;
            case FrameType.GoAway:
                Error = (Http2Error)Frame.ReadNumber(frame.Payload[4..]);
                break;
        }
    }

    private void AddHeaders(in Frame frame)
    {
        _block.AddRange(frame.Payload);
        if (frame.Has(FrameFlags.EndHeaders))
        {
            List<HeaderField> fields = [];
            _decoder.Decode([.. _block], fields);
            Headers.AddRange(fields);
            _block.Clear();
        }
    }
}
