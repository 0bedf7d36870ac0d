using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Quorate.Server.Transport.Http2;

/// <summary>Processes one connection's frames in order, and dispatches its requests to handlers (RFC 9113).</summary>
internal sealed class Http2Receiver(Http2Client client, Http2Handlers handlers, MemoryWait memoryWait)
{
    // The largest request body that is buffered for the fast path, which bypasses Grpc.AspNetCore. A larger one needs
    // window updates, which only a RequestPipe sends.
    private const int DirectBytesMax = RequestPipe.NarrowBytes;

    // During a slow upload, a client's pings queue behind its data. Window updates show it that the server is alive.
    private const int ProgressBytesMin = 16 << 10;
    private const int ProgressIntervalMs = 250;

    private readonly Http2Sender _sender = client.Sender;
    private readonly HeaderDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private readonly List<byte> _lastBlock = [];
    private (RequestHead? Head, IDirectMethod? Direct, TimeSpan? Timeout) _last;
    private UnfinishedBlock? _block;

    // The latest unary call. The next DATA frame is usually its body, which then needs no lookup under a lock.
    private Http2Stream? _awaitingBody;

    // Whether the next frame is a HEADERS frame that is already decoded, and waits for memory.
    private bool _isOpenPostponed;
    private bool _hasSettings;
    private int _received;
    private long _grantedAtMs = Environment.TickCount64;

    /// <summary>The highest stream id that the client has opened.</summary>
    public int LastStreamId { get; private set; }

    /// <summary>The memory that is kept for header blocks.</summary>
    public int HeaderBytes => _decoder.HeldBytes + _lastBlock.Capacity + (_block?.Bytes.Capacity ?? 0);

    /// <summary>Processes one frame. Returns false if it waits for memory, and must be passed again.</summary>
    /// <exception cref="Http2Exception">The frame causes a connection error.</exception>
    public bool TryTake(in Frame frame)
    {
        Require(_hasSettings || frame.Type == FrameType.Settings, "the first frame must be SETTINGS");
        Require(
            _block?.StreamId == (frame.Type == FrameType.Continuation ? frame.StreamId : null),
            "the frames of a header block must be contiguous");
        switch (frame.Type)
        {
            case FrameType.Data or FrameType.Reset or FrameType.WindowUpdate when frame.StreamId > LastStreamId:
                throw new Http2Exception(Http2Error.Protocol, "frame received for an idle stream");
            case FrameType.Data:
                return TryTakeData(frame);
            case FrameType.Headers when frame.Has(FrameFlags.EndHeaders):
                return TryTakeBlock(
                    frame.StreamId, frame.ReadContent(), frame.Has(FrameFlags.EndStream), memoryWait.IsAllowed);
            case FrameType.Headers:
                _block = new UnfinishedBlock(frame.StreamId, [.. frame.ReadContent()], frame.Has(FrameFlags.EndStream));
                break;
            case FrameType.Continuation:
                OnContinuation(_block!, frame);
                break;
            case FrameType.Reset:
                _sender.OnReset(frame.StreamId);
                break;
            case FrameType.WindowUpdate:
                Require(Frame.ReadNumber(frame.Payload) > 0, "window increment is 0");
                _sender.OnWindowUpdate(frame.StreamId, Frame.ReadNumber(frame.Payload));
                break;
            case FrameType.Settings when !frame.Has(FrameFlags.Acknowledged):
                OnSettings(frame.Payload);
                break;
            case FrameType.Ping when !frame.Has(FrameFlags.Acknowledged):
                _sender.SendControl(FrameType.Ping, FrameFlags.Acknowledged, frame.Payload);
                break;
            case FrameType.Ping:
                _sender.OnPingAcknowledged(frame.Payload);
                break;
        }

        return true;
    }

    private static void Require(bool condition, string otherwise) =>
        Http2Exception.ThrowUnless(condition, Http2Error.Protocol, otherwise);

    // Whether these bytes of a body are buffered until the rest has arrived.
    private static bool Gathers(Http2Stream stream, ReadOnlySpan<byte> bytes, bool isEnd) =>
        !isEnd && stream is { Body: null, Inline: null, Direct: { IsStreaming: false } direct }
        && stream.Received + bytes.Length <= DirectBytesMax
        && (stream.Gathered is not null || direct.AnnouncedLength(bytes) <= DirectBytesMax);

    private void OnSettings(ReadOnlySpan<byte> settings)
    {
        (int? window, var limitsTable) = (null, false);
        for (; !settings.IsEmpty; settings = settings[Frame.SettingBytes..])
        {
            var value = BinaryPrimitives.ReadInt32BigEndian(settings[2..]);
            switch ((Setting)BinaryPrimitives.ReadUInt16BigEndian(settings))
            {
                case Setting.HeaderTableSize:
                    limitsTable = true;
                    break;
                case Setting.InitialWindowSize:
                    Http2Exception.ThrowUnless(value >= 0, Http2Error.FlowControl, "flow-control window is too large");
                    window = value;
                    break;
                case Setting.EnablePush when value is not (0 or 1):
                case Setting.MaxFrameSize when value is < Frame.PayloadBytesMax or >= 1 << 24:
                    throw new Http2Exception(Http2Error.Protocol, "setting value out of range");
            }
        }

        _hasSettings = true;
        _sender.OnSettings(window, limitsTable);
    }

    private void OnContinuation(UnfinishedBlock block, in Frame frame)
    {
        block.Bytes.AddRange(frame.Payload);
        Http2Exception.ThrowUnless(
            block.Bytes.Count <= HeaderDecoder.ListBytesMax, Http2Error.EnhanceYourCalm, "too many headers");
        if (frame.Has(FrameFlags.EndHeaders))
        {
            _block = null;
            TryTakeBlock(block.StreamId, CollectionsMarshal.AsSpan(block.Bytes), block.EndsStream, mayWait: false);
        }
    }

    private bool TryTakeBlock(int id, ReadOnlySpan<byte> block, bool endsStream, bool mayWait)
    {
        if (_isOpenPostponed)
        {
            // Decoding the block again would change the HPACK state again.
            return TryOpen(id, endsStream, mayWait);
        }

        // Decode even for a rejected stream, because later blocks depend on the HPACK state.
        Read(block);
        if (id > LastStreamId)
        {
            if (_sender.IsWithheld)
            {
                _sender.SendPreface();
            }

            LastStreamId = id;
            return TryOpen(id, endsStream, mayWait);
        }

        if (_sender.FindReceiving(id) is { } stream)
        {
            // Request trailers are validated and then ignored.
            Require(endsStream && !_fields.Exists(static field => field.Name.StartsWith(':')), "invalid trailers");
            Pass(stream, [], isEnd: true, TryHold(stream, bytes: 0));
        }

        return true;
    }

    // Decodes a request's header block. A busy client repeats the same block, so the last decoded headers are reused if
    // neither the block nor the HPACK state has changed.
    private void Read(ReadOnlySpan<byte> block)
    {
        if (_decoder.HasChanged || !block.SequenceEqual(CollectionsMarshal.AsSpan(_lastBlock)))
        {
            _decoder.Decode(block, _fields);
            var head = RequestHead.Of(CollectionsMarshal.AsSpan(_fields));
            var direct = head is null ? null : handlers.FindDirect(head);
            _last = (head, direct, direct?.TimeoutOf(head!));
            _lastBlock.Clear();
            _lastBlock.AddRange(block);
        }
    }

    // Opens or rejects a stream. Returns false if it waits for memory instead.
    private bool TryOpen(int id, bool endsStream, bool mayWait)
    {
        if (_last.Head is not { } head)
        {
            _sender.Reject(id, Http2Error.Protocol);
            return true;
        }

        var stream = new Http2Stream(id, head, client.Unsent.Account)
        {
            Direct = _last.Direct,
            Deadline = _last.Timeout is { } timeout ? DateTime.UtcNow + timeout : DateTime.MaxValue,
            IsRequestWhole = endsStream,
        };
        var result = _sender.Open(stream, client.Rejection, mayWait);
        _isOpenPostponed = result == OpenResult.Postponed;
        if (result != OpenResult.Opened)
        {
            return result == OpenResult.Rejected;
        }

        if (endsStream || stream.Direct is null or { IsStreaming: true })
        {
            Pass(stream, [], endsStream, TryHold(stream, bytes: 0));
        }
        else
        {
            _awaitingBody = stream;
        }

        return true;
    }

    private bool TryTakeData(in Frame frame)
    {
        var content = frame.ReadContent();
        (var latest, _awaitingBody) = (_awaitingBody, null);
        var isForLatest = latest is { IsClosed: false, IsRequestWhole: false } && latest.Id == frame.StreamId;
        if ((isForLatest ? latest : _sender.FindReceiving(frame.StreamId)) is not { } stream)
        {
            Replenish(frame.Payload.Length);
            return true;
        }

        // Ask first, because the last waiting put may free its memory just after the charge has failed.
        var mayWait = !stream.IsOverBudget && memoryWait.IsAllowed;
        var fits = TryHold(stream, content.Length, Gathers(stream, content, frame.Has(FrameFlags.EndStream)));
        if (!fits && mayWait)
        {
            return false;
        }

        Replenish(frame.Payload.Length);
        Pass(stream, content, frame.Has(FrameFlags.EndStream), fits);
        if (frame.Payload.Length - content.Length is var padding and > 0)
        {
            _sender.Grant(stream, padding);
        }

        return true;
    }

    // Always replenishes the connection window, so that one unread request body cannot block the others.
    private void Replenish(int bytes)
    {
        var hasProgressed = (_received % ProgressBytesMin) + bytes >= ProgressBytesMin;
        _received += bytes;
        if (_received >= RequestPipe.WideBytes / 2
            || (hasProgressed && Environment.TickCount64 - _grantedAtMs >= ProgressIntervalMs))
        {
            _sender.Grant(null, _received);
            (_received, _grantedAtMs) = (0, Environment.TickCount64);
        }
    }

    private bool TryHold(Http2Stream stream, int bytes, bool isGathered = false) =>
        !stream.IsOverBudget && _sender.TryHold(stream, bytes, isGathered);

    private void Pass(Http2Stream stream, ReadOnlySpan<byte> bytes, bool isEnd, bool fits)
    {
        var gathers = Gathers(stream, bytes, isEnd);
        stream.Received += bytes.Length;
        if (stream.Head.ContentLength is { } size && (isEnd ? stream.Received != size : stream.Received > size))
        {
            _sender.Reset(stream, Http2Error.Protocol);
            return;
        }

        stream.IsRequestWhole = isEnd;
        if (!fits)
        {
            RejectBody(stream);
        }
        else if (stream.Body is { } body)
        {
            body.Write(bytes, isEnd);
        }
        else if (stream.Inline is { } inline)
        {
            inline.Write(bytes, isEnd);
        }
        else if (gathers)
        {
            (stream.Gathered ??= new()).Append(bytes);
        }
        else if (stream.Gathered is { } gathered)
        {
            stream.Gathered = null;
            HandleJoined(stream, gathered, bytes, isEnd);
        }
        else
        {
            Handle(stream, bytes, isEnd);
        }
    }

    // Rejects a request body that exceeds the memory budget. The handler gets the error when it reads the body, so it
    // can respond in the error format of its own API.
    private void RejectBody(Http2Stream stream)
    {
        if (stream.IsOverBudget)
        {
            return;
        }

        (stream.IsOverBudget, stream.Gathered) = (true, null);
        if (stream is { Body: null, Inline: null })
        {
            Handle(stream, [], isEnd: false);
        }

        var error = handlers.RejectBody(client.Unsent.Account.Reject());
        stream.Body?.Fail(error);
        stream.Inline?.End(error);
    }

    private void HandleJoined(Http2Stream stream, ByteChain first, ReadOnlySpan<byte> last, bool isEnd)
    {
        var length = (int)first.Length + last.Length;
        var joined = ArrayPool<byte>.Shared.Rent(length);
        last.CopyTo(joined.AsSpan((int)first.Length));
        first.MoveTo(joined);
        Handle(stream, joined.AsSpan(0, length), isEnd);
        ArrayPool<byte>.Shared.Return(joined);
    }

    private void Handle(Http2Stream stream, ReadOnlySpan<byte> bytes, bool isEnd)
    {
        var direct = isEnd || stream.Direct is { IsStreaming: true } ? stream.Direct : null;
        if (_sender.TryHandle(stream) && direct?.TryRespond(client, stream, bytes) != true)
        {
            stream.Body = new RequestPipe(client, stream);
            stream.Body.Write(bytes, isEnd);
            client.Work.Add(new Http2Exchange(client, stream, handlers).Start);
        }
    }

    private sealed record UnfinishedBlock(int StreamId, List<byte> Bytes, bool EndsStream);
}
