using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;

namespace Quorate.Server.Tests.Grpc;

/// <summary>A raw HTTP/2 client, for frames that no client library would send.</summary>
public sealed partial class Http2Wire : IDisposable
{
    public const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, GoAway = 7, WindowUpdate = 8, Continuation = 9;
    public const byte Ping = 6;
    public const byte EndStream = 1, EndHeaders = 4;

    private readonly TcpClient _socket = new() { NoDelay = true };
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(3));
    private readonly byte[] _head = new byte[9];
    private Stream _stream = null!;

    private Http2Wire()
    {
    }

    /// <summary>The socket, for bytes that bypass TLS.</summary>
    public Socket Socket => _socket.Client;

    /// <summary>Connects and sends the HTTP/2 preface.</summary>
    /// <param name="url">The server's URL.</param>
    /// <param name="window">The initial flow-control window of each stream.</param>
    /// <param name="takesAll">Whether to enlarge the connection's flow-control window by 1 GiB.</param>
    /// <param name="tls">The options of a TLS handshake; null for plaintext.</param>
    public static async Task<Http2Wire> ConnectAsync(
        string url, int window = 65_535, bool takesAll = true, SslClientAuthenticationOptions? tls = null)
    {
        var wire = new Http2Wire();
        var uri = new Uri(url);
        await wire._socket.ConnectAsync(uri.Host, uri.Port);
        wire._stream = wire._socket.GetStream();
        if (tls is not null)
        {
            var secured = new SslStream(wire._stream);
            await secured.AuthenticateAsClientAsync(tls);
            wire._stream = secured;
        }

        await wire.SendAsync(Encoding.ASCII.GetBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));

        // Set the HPACK table size to 0, so that the server sends headers as literals that a byte search can find.
        byte[] settings = [0, 1, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(settings.AsSpan(8), window);
        await wire.SendAsync(Frame(Settings, 0, 0, settings));
        if (takesAll)
        {
            await wire.SendAsync(Frame(WindowUpdate, 0, 0, [0x40, 0, 0, 0]));
        }

        return wire;
    }

    /// <summary>The encoded header block of a gRPC call.</summary>
    public static byte[] HeadersOf(string method, params (string Name, string Value)[] others)
    {
        (string, string)[] usual =
        [
            (":method", "POST"), (":scheme", "http"), (":path", method), (":authority", "h"), ("te", "trailers"),
            ("content-type", "application/grpc"),
        ];
        return [.. usual.Concat(others).SelectMany(static header => Header(header.Item1, header.Item2))];
    }

    /// <summary>The encoded header block of a plain HTTP request.</summary>
    public static byte[] PlainHeadersOf(string verb, string path) =>
        [.. Header(":method", verb), .. Header(":scheme", "http"), .. Header(":path", path)];

    /// <summary>Encodes one header as a literal.</summary>
    public static byte[] Header(string name, string value) => [0, .. Text(name), .. Text(value)];

    /// <summary>A frame as it goes over the wire.</summary>
    public static byte[] Frame(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        var frame = new byte[9 + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsSpan(9));
        return frame;
    }

    /// <summary>Adds the gRPC length prefix to a message.</summary>
    public static byte[] Message(ReadOnlySpan<byte> bytes)
    {
        var message = new byte[5 + bytes.Length];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), bytes.Length);
        bytes.CopyTo(message.AsSpan(5));
        return message;
    }

    public async Task SendAsync(params byte[][] frames)
    {
        var bytes = frames is [var only] ? only : frames.SelectMany(static frame => frame).ToArray();
        await _stream.WriteAsync(bytes, _patience.Token);
    }

    /// <summary>Sends the same gRPC call several times, on streams 1, 3, 5 and so on.</summary>
    public Task CallAsync(string method, byte[] request, int times) =>
        RepeatAsync(HeadersOf(method), Message(request), times);

    /// <summary>Sends the same request several times, on streams 1, 3, 5 and so on.</summary>
    public async Task RepeatAsync(byte[] headers, byte[] body, int times)
    {
        for (var stream = 1; stream < 2 * times; stream += 2)
        {
            await SendAsync(Frame(Headers, EndHeaders, stream, headers), Frame(Data, EndStream, stream, body));
        }
    }

    /// <summary>Closes the sending side of the connection. The test can still read the server's frames.</summary>
    public void Finish() => _socket.Client.Shutdown(SocketShutdown.Send);

    /// <summary>The next frame; null when the server has closed the connection.</summary>
    public async Task<(byte Type, byte Flags, int Stream, byte[] Payload)?> ReadAsync()
    {
        try
        {
            await _stream.ReadExactlyAsync(_head, _patience.Token);
            var payload = new byte[BinaryPrimitives.ReadInt32BigEndian(_head) >>> 8];
            await _stream.ReadExactlyAsync(payload, _patience.Token);
            return (_head[3], _head[4], BinaryPrimitives.ReadInt32BigEndian(_head.AsSpan(5)), payload);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The next frame of a type.</summary>
    public async Task<(byte Flags, int Stream, byte[] Payload)> NextAsync(byte type)
    {
        while (await ReadAsync() is { } frame)
        {
            if (frame.Type == type)
            {
                return (frame.Flags, frame.Stream, frame.Payload);
            }
        }

        throw new IOException($"The connection has ended before a frame of type {type}.");
    }

    /// <summary>
    /// Waits until the server has processed all input, and returns the types of the frames that it sent.
    /// </summary>
    public async Task<List<byte>> SettleAsync()
    {
        await SendAsync(Frame(Ping, 0, 0, new byte[8]));
        var said = new List<byte>();
        while (await ReadAsync() is { } frame and not { Type: Ping, Flags: 1 })
        {
            said.Add(frame.Type);
        }

        return said;
    }

    /// <summary>
    /// Returns the gRPC status of a stream (of any stream if null), or -1 if it is reset or the connection closes.
    /// </summary>
    public async Task<int> StatusOfAsync(int? stream)
    {
        while (await ReadAsync() is { } frame)
        {
            if (frame.Stream != (stream ?? frame.Stream) || frame.Type == Data)
            {
                continue;
            }

            if (frame.Type == Reset)
            {
                return -1;
            }

            var status = StatusHeader().Match(Encoding.Latin1.GetString(frame.Payload));
            if (frame.Type == Headers && status.Success)
            {
                return int.Parse(status.Groups[1].Value);
            }
        }

        return -1;
    }

    /// <summary>Reads until the server closes the connection, and returns its GOAWAY code or null.</summary>
    public async Task<int?> ReadToEndAsync()
    {
        int? why = null;
        while (await ReadAsync() is { } frame)
        {
            why = frame.Type == GoAway ? BinaryPrimitives.ReadInt32BigEndian(frame.Payload.AsSpan(4)) : why;
        }

        return why;
    }

    public void Dispose()
    {
        _socket.Dispose();
        _patience.Dispose();
    }

    private static byte[] Text(string text) => [(byte)text.Length, .. Encoding.Latin1.GetBytes(text)];

    // The dot matches the length byte that HPACK puts between the header's name and its value.
    [GeneratedRegex("grpc-status.([0-9]+)", RegexOptions.Singleline)]
    private static partial Regex StatusHeader();
}
