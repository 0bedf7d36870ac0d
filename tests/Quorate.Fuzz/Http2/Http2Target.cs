using System.Buffers.Binary;
using Quorate.Server.Transport.Http2;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Fuzz.Http2;

/// <summary>
/// Fuzzes a whole HTTP/2 connection. The input's first byte holds <see cref="Setup"/> flags, and the rest is what the
/// client sends after its preface. The input can also control the harness, through three made-up frame types.
/// </summary>
internal sealed class Http2Target : IFuzzTarget
{
    // Made-up frame types that control the harness. PassSeconds advances time, Drain starts a graceful shutdown, and
    // RepeatFrame resends the previous frame. The flags byte gives the number of seconds or repeats. Repeating lets a
    // short input exhaust flow-control windows and memory budgets.
    private const byte PassSeconds = 0xf0, Drain = 0xf1, RepeatFrame = 0xf2;

    private const int HeadBytes = 9, ReadsMax = 600, BytesMax = 2 << 20;

    [Flags]
    private enum Setup : byte
    {
        None = 0,
        OneRead = 1,
        SplitFrames = 2,
        SmallBudget = 4,
        ServerFull = 8,
    }

    public IEnumerable<byte[]> Seeds()
    {
        var put = Message([0x0a, 1, (byte)'k', 0x12, 1, (byte)'v']);
        var echo = PlainHeadersOf("POST", "/echo?a=%41");
        var window = Frame(WindowUpdate, 0, 0, [0, 0x10, 0, 0]);
        byte[] upload = [.. Frame(Data, 0, 1, new byte[1500]), .. Frame(RepeatFrame, 40, 0, [])];
        byte[][] scripts =
        [
            [.. Call(1, MemoryConnection.UnaryPath), .. Frame(Data, EndStream, 1, put), .. Get(3, "/none")],
            [
                .. Call(1, MemoryConnection.StreamPath), .. Frame(Data, 0, 1, put.AsSpan(0, 7)),
                .. Frame(Data, EndStream, 1, [.. put[7..], .. put]),
            ],

            // A request that uses padding, a priority, a CONTINUATION frame and trailers.
            [
                .. Frame(Headers, 0x28, 1, [1, 0, 0, 0, 0, 16, .. echo[..5], 0]),
                .. Frame(Continuation, EndHeaders, 1, [.. echo[5..], .. Header("content-length", "2")]),
                .. Frame(Data, 8, 1, [2, 7, 8, 0, 0]), .. Frame(Headers, EndHeaders | EndStream, 1, Header("a", "b")),
            ],
            [
                .. Get(1, "/large"), .. Get(3, "/large"), .. window, .. Frame(WindowUpdate, 0, 1, [0, 2, 0, 0]),
                .. Frame(Settings, 0, 0, [0, 4, 0, 4, 0, 0]), .. Frame(PassSeconds, 40, 0, []),
            ],
            [
                .. Get(1, "/hold"), .. Get(3, "/watch"), .. Frame(Reset, 0, 1, [0, 0, 0, 8]), .. Get(5, "/none"),
                .. Frame(Drain, 0, 0, []), .. Frame(Ping, 0, 0, new byte[8]), .. Frame(Ping, 1, 0, "draining"u8),
            ],
            [.. Frame(Headers, EndHeaders, 1, echo), .. upload, .. Frame(Data, EndStream, 1, [])],
            [.. Call(1, MemoryConnection.UnaryPath), .. upload, .. Frame(Data, EndStream, 1, [])],
            Frame(Headers, EndHeaders | EndStream, 1, Convert.FromHexString("828684418cf1e3c2e5f23a6ba0ab90f4ff")),
        ];
        return
            from script in scripts
            from setup in (Setup[])[Setup.None, Setup.OneRead | Setup.SmallBudget]
            select (byte[])[(byte)setup, .. Frame(Settings, 0, 0, [0, 1, 0, 0, 0, 0]), .. script];
    }

    public bool Run(byte[] input)
    {
        var setup = (Setup)input[0];
        var connection = new MemoryConnection
        {
            BudgetBytes = setup.HasFlag(Setup.SmallBudget) ? 128 << 10 : 1 << 30,
            IsServerFull = setup.HasFlag(Setup.ServerFull),
        };
        var output = new ServerOutput(connection.Serve(server => Reads(server, setup, input[1..]).Take(ReadsMax)));
        return output is { Error: Http2Error.None, Headers.Count: > 0 };
    }

    private static byte[] Get(int stream, string path) =>
        Frame(Headers, EndHeaders | EndStream, stream, PlainHeadersOf("GET", path));

    private static byte[] Call(int stream, string path) =>
        Frame(Headers, EndHeaders, stream, HeadersOf(path, ("grpc-timeout", "1H"), ("token", "t")));

    private static IEnumerable<byte[]> Reads(Http2Connection server, Setup setup, byte[] script) =>
        setup.HasFlag(Setup.OneRead) ? [script]
        : setup.HasFlag(Setup.SplitFrames)
            ? Frames(server, script).SelectMany(static frame => frame.Chunk((frame.Length / 3) + 1))
        : Frames(server, script);

    private static IEnumerable<byte[]> Frames(Http2Connection server, byte[] script)
    {
        byte[] previous = [];
        for (int at = 0, repeated = 0; at < script.Length;)
        {
            var rest = script.Length - at;
            var payload = rest < HeadBytes ? 0 : BinaryPrimitives.ReadInt32BigEndian(script.AsSpan(at)) >>> 8;
            var frame = script[at..(at + Math.Min(rest, HeadBytes + payload))];
            at += frame.Length;
            switch (frame)
            {
                case [_, _, _, PassSeconds, var seconds, ..]:
                    for (var i = 0; i < seconds; i++)
                    {
                        server.Tick();
                    }

                    yield return [];
                    break;
                case [_, _, _, Drain, ..]:
                    _ = server.DrainAsync();
                    yield return [];
                    break;
                case [_, _, _, RepeatFrame, var times, ..]:
                    for (var i = 0; i < times && (repeated += previous.Length) < BytesMax; i++)
                    {
                        yield return previous;
                    }

                    break;
                default:
                    yield return previous = frame;
                    break;
            }
        }
    }
}
