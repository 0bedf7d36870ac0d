using System.Buffers.Binary;
using System.Text;

namespace Quorate.Load;

/// <summary>
/// A minimal gRPC client on raw HTTP/2 frames, with one stream per request in flight. It implements only enough of
/// RFC 9113 to send fixed headers and read each request's outcome.
/// </summary>
internal sealed class GrpcWire : IWire
{
    private const int HeadBytes = 9;
    private const int FrameBytesMax = 16_384;
    private const int WindowAtFirst = 65_535;
    private const int StreamsAtFirst = 100;

    // This client reads every response, so it needs no backpressure. Its HTTP/2 receive windows are large enough that
    // flow control never blocks the server.
    private const int WindowStep = 1 << 30;

    private const byte EndStream = 0x1, Acknowledged = 0x1, EndHeaders = 0x4, Padded = 0x8;

    private readonly OutputBytes _output = new();
    private readonly GrpcRequests _requests;
    private readonly byte[][] _headers;
    private readonly byte[] _watchHeaders;
    private readonly Dictionary<int, Request> _inFlight = [];
    private readonly bool _keepsStreamsOpen;
    private readonly Dictionary<int, KeepAliveStream> _open = [];
    private readonly List<KeepAliveStream> _idle = [];

    private WatchMessages? _watch;
    private int _lastStream = -1;
    private int _streamsMax = StreamsAtFirst;
    private long _received;

    // Request data that is waiting for flow control. If _renewing is set, the data belongs to that lease keep-alive
    // stream. Otherwise it belongs to the most recently opened stream.
    private ReadOnlyMemory<byte> _unsent;
    private KeepAliveStream? _renewing;

    // The send windows of the connection and of the most recently opened stream.
    private long _window = WindowAtFirst;
    private long _streamWindow;
    private int _streamWindowAtFirst = WindowAtFirst;

    public GrpcWire(string endpoint, LoadOptions options, byte[] value)
    {
        _requests = new GrpcRequests(options, value);
        _keepsStreamsOpen = options.KeepsStreamsOpen;
        _headers = [
            .. Enum.GetValues<OperationKind>()
                .Select(kind => HeadersOf(_requests.PathOf(kind), endpoint, options.Token)),
        ];
        _watchHeaders = HeadersOf("/etcdserverpb.Watch/Watch"u8, endpoint, options.Token);

        _output.Append("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        AppendHead(12, FrameType.Settings, 0, 0);
        AppendSetting(Setting.HeaderTableSize, 0);
        AppendSetting(Setting.InitialWindowSize, int.MaxValue);
        AppendWindow(WindowStep);
    }

    private enum FrameType : byte
    {
        Data = 0,
        Headers = 1,
        ResetStream = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
        WindowUpdate = 8,
    }

    private enum Setting : short
    {
        HeaderTableSize = 1,
        MaxConcurrentStreams = 3,
        InitialWindowSize = 4,
    }

    public int InFlight => _inFlight.Count;

    public bool HasRoom => _unsent.Length == 0 && _inFlight.Count < _streamsMax;

    public ReadOnlyMemory<byte> Written => _output.Written;

    private int SendingStream => _renewing?.Id ?? _lastStream;

    private long SendWindow =>
        Math.Min(_window, _renewing is null ? _streamWindow : _streamWindowAtFirst + _renewing.Credit);

    public void Clear() => _output.Clear();

    public void Write(Operation operation, long now)
    {
        _renewing = _keepsStreamsOpen && operation.Kind == OperationKind.Renew ? TakeKeepAliveStream() : null;
        if (_renewing is null)
        {
            OpenStream(_headers[(int)operation.Kind]);
        }

        _inFlight.Add(SendingStream, new Request(operation, now, AnswerKind.None));
        _unsent = _requests.Make(operation);
        SendOn();
    }

    /// <summary>
    /// Opens a stream of watchers on all keys and counts their events. The connection must not be used otherwise.
    /// </summary>
    public WatchMessages Watch(int watchers)
    {
        OpenStream(_watchHeaders);
        for (var i = 0; i < watchers; i++)
        {
            var creation = GrpcRequests.WatchAll;
            AppendHead(creation.Length, FrameType.Data, 0, _lastStream);
            _output.Append(creation);
        }

        return _watch = new WatchMessages();
    }

    public bool TryRead(ReadOnlySpan<byte> received, out int consumed, out Answer answer)
    {
        answer = default;
        consumed = 0;
        if (received.Length < HeadBytes)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(received) >>> 8;
        if (received.Length < HeadBytes + length)
        {
            return false;
        }

        var stream = BinaryPrimitives.ReadInt32BigEndian(received[5..]) & int.MaxValue;
        consumed = HeadBytes + length;
        Take((FrameType)received[3], received[4], stream, received[HeadBytes..consumed], out answer);
        return true;
    }

    private void OpenStream(byte[] headers)
    {
        _lastStream += 2;
        _streamWindow = _streamWindowAtFirst;
        AppendHead(headers.Length, FrameType.Headers, EndHeaders, _lastStream);
        _output.Append(headers);
    }

    private KeepAliveStream TakeKeepAliveStream()
    {
        if (_idle is [.., var idle])
        {
            _idle.RemoveAt(_idle.Count - 1);
            return idle;
        }

        OpenStream(_headers[(int)OperationKind.Renew]);
        return _open[_lastStream] = new KeepAliveStream(_lastStream);
    }

    // Stops tracking a keep-alive stream. Returns false if no open keep-alive stream has this id.
    private bool TryForget(int stream)
    {
        if (!_open.Remove(stream, out var closed))
        {
            return false;
        }

        _idle.Remove(closed);
        _unsent = closed == _renewing ? default : _unsent;
        return true;
    }

    private void Take(FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload, out Answer answer)
    {
        answer = default;
        switch (type)
        {
            case FrameType.Data:
                answer = TakeData(stream, (flags & Padded) == 0 ? payload : payload[1..^payload[0]], payload.Length);
                break;
            case FrameType.Headers when (flags & EndStream) != 0:
                if (TryForget(stream))
                {
                    // Reset the stream, because it counts toward the server's limit on concurrent streams until both
                    // sides have closed it.
                    AppendHead(4, FrameType.ResetStream, 0, stream);
                    _output.Take(4).Clear();
                }

                answer = End(stream, payload);
                break;
            case FrameType.ResetStream:
                TryForget(stream);
                answer = End(stream, "reset");
                break;
            case FrameType.Settings when (flags & Acknowledged) == 0:
                TakeSettings(payload);
                break;
            case FrameType.Ping when (flags & Acknowledged) == 0:
                AppendHead(payload.Length, FrameType.Ping, Acknowledged, 0);
                _output.Append(payload);
                break;
            case FrameType.GoAway:
                throw new InvalidDataException("the node ends the connection");
            case FrameType.WindowUpdate:
                TakeWindow(stream, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
        }
    }

    private Answer TakeData(int stream, ReadOnlySpan<byte> data, int frameBytes)
    {
        _received += frameBytes;
        if (_received >= WindowStep / 2)
        {
            AppendWindow((int)_received);
            _received = 0;
        }

        _watch?.Take(data);
        if (_open.TryGetValue(stream, out var open))
        {
            return TakeRenewal(open, data);
        }

        // A message may span several frames, but the first has all the fields needed here.
        if (data.Length >= GrpcRequests.HeadBytes && _inFlight.TryGetValue(stream, out var request)
            && request.Answer == AnswerKind.None)
        {
            var (kind, revision) = GrpcRequests.Read(request.Operation.Kind, data[GrpcRequests.HeadBytes..]);
            _inFlight[stream] = request with { Answer = kind, Revision = revision };
        }

        return default;
    }

    private Answer TakeRenewal(KeepAliveStream stream, ReadOnlySpan<byte> data)
    {
        var kind = stream.OnData(data);
        if (kind == AnswerKind.None || !_inFlight.Remove(stream.Id, out var request))
        {
            return default;
        }

        _idle.Add(stream);
        return new Answer(kind, OperationKind.Renew, request.SentAt) { Key = request.Operation.Key };
    }

    // A rejected call has trailers and no message.
    private Answer End(int stream, ReadOnlySpan<byte> trailers) =>
        _inFlight.TryGetValue(stream, out var request) && request.Answer == AnswerKind.None
            ? End(stream, $"grpc {StatusIn(trailers)}")
            : End(stream, "");

    private Answer End(int stream, string code)
    {
        if (!_inFlight.Remove(stream, out var request))
        {
            return default;
        }

        // UNAVAILABLE (14) is an unknown outcome, because etcd returns it both for rejected requests and for timeouts.
        var kind = code switch
        {
            "" => request.Answer,
            "reset" or "grpc 14" or "grpc 4" or "grpc 13" => AnswerKind.Unknown,
            _ => AnswerKind.Refused,
        };
        return new Answer(kind, request.Operation.Kind, request.SentAt, code)
        {
            Key = request.Operation.Key,
            Revision = request.Revision,
        };
    }

    private void TakeSettings(ReadOnlySpan<byte> payload)
    {
        for (; payload.Length >= 6; payload = payload[6..])
        {
            var value = (int)Math.Min(BinaryPrimitives.ReadUInt32BigEndian(payload[2..]), int.MaxValue);
            switch ((Setting)BinaryPrimitives.ReadInt16BigEndian(payload))
            {
                case Setting.MaxConcurrentStreams:
                    _streamsMax = value;
                    break;
                case Setting.InitialWindowSize:
                    _streamWindow += value - _streamWindowAtFirst;
                    _streamWindowAtFirst = value;
                    break;
            }
        }

        AppendHead(0, FrameType.Settings, Acknowledged, 0);
        SendOn();
    }

    private void TakeWindow(int stream, int more)
    {
        _window += stream == 0 ? more : 0;
        _streamWindow += stream == _lastStream ? more : 0;
        _open.GetValueOrDefault(stream)?.Credit += more;
        SendOn();
    }

    private void SendOn()
    {
        while (_unsent.Length > 0 && SendWindow is > 0 and var room)
        {
            var count = (int)Math.Min(room, Math.Min(_unsent.Length, FrameBytesMax));
            var endsStream = count == _unsent.Length && _renewing is null;
            AppendHead(count, FrameType.Data, endsStream ? EndStream : (byte)0, SendingStream);
            _output.Append(_unsent.Span[..count]);
            _unsent = _unsent[count..];
            _window -= count;
            _streamWindow -= count;
            _renewing?.Credit -= count;
        }
    }

    private void AppendHead(int length, FrameType type, byte flags, int stream)
    {
        var head = _output.Take(HeadBytes);
        BinaryPrimitives.WriteInt32BigEndian(head, (length << 8) | (byte)type);
        head[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(head[5..], stream);
    }

    private void AppendSetting(Setting setting, int value)
    {
        BinaryPrimitives.WriteInt16BigEndian(_output.Take(2), (short)setting);
        BinaryPrimitives.WriteInt32BigEndian(_output.Take(4), value);
    }

    private void AppendWindow(int more)
    {
        AppendHead(4, FrameType.WindowUpdate, 0, 0);
        BinaryPrimitives.WriteInt32BigEndian(_output.Take(4), more);
    }

    // Uses only HPACK's static table (RFC 7541, appendix A) and literals, so neither side needs a dynamic table.
    private static byte[] HeadersOf(ReadOnlySpan<byte> method, string endpoint, string? token)
    {
        const byte post = 0x83, http = 0x86, https = 0x87, path = 0x04, host = 0x01;
        var output = new OutputBytes();
        output.Append([post, Endpoint.IsTls(endpoint) ? https : http, path]);
        AppendText(method);
        output.Append(host);
        AppendText(Encoding.ASCII.GetBytes(Endpoint.Bare(endpoint)));
        output.Append([0x0F, 0x10]);
        AppendText("application/grpc"u8);
        output.Append(0);
        AppendText("te"u8);
        AppendText("trailers"u8);
        if (token is not null)
        {
            output.Append(0);
            AppendText("token"u8);
            AppendText(Encoding.ASCII.GetBytes(token));
        }

        return output.Written.ToArray();

        void AppendText(ReadOnlySpan<byte> text)
        {
            // RFC 7541, 5.1: a length that fills its seven bits continues as a varint.
            output.Append((byte)Math.Min(text.Length, 127));
            if (text.Length >= 127)
            {
                output.AppendVarint(text.Length - 127);
            }

            output.Append(text);
        }
    }

    // Finds grpc-status in the trailers. The name may be plain or Huffman-coded. The value has only one or two digits,
    // which is too short to be Huffman-coded.
    private static string StatusIn(ReadOnlySpan<byte> trailers)
    {
        foreach (var name in (ReadOnlySpan<byte[]>)[
            [11, .. "grpc-status"u8], [0x88, 0x9A, 0xCA, 0xC8, 0xB2, 0x12, 0x34, 0xDA, 0x8F]])
        {
            if (trailers.IndexOf(name) is >= 0 and var at)
            {
                var value = trailers[(at + name.Length)..];
                return Encoding.ASCII.GetString(value[1..(1 + value[0])]);
            }
        }

        return "without a status";
    }

    private readonly record struct Request(Operation Operation, long SentAt, AnswerKind Answer, int Revision = 0);
}
