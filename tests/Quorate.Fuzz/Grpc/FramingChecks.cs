using System.Buffers.Binary;
using Google.Protobuf;
using Quorate.Fuzz.Http2;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.Http2Wire;

namespace Quorate.Fuzz.Grpc;

/// <summary>
/// Sends a request body to an echo method that bypasses the gRPC library. The method must receive exactly the messages
/// that Google.Protobuf reads from the body. The first input byte is the size of the DATA frames.
/// </summary>
internal static class FramingChecks
{
    // Keeps a body below the flow-control windows and the size limit of a streamed message.
    private const int BodyBytesMax = 4 << 10;

    /// <summary>Checks a unary call, which has exactly one message.</summary>
    public static bool Unary(byte[] input) => Check(input, MemoryConnection.UnaryPath);

    /// <summary>Checks a streaming call, which delivers its messages up to the first malformed one.</summary>
    public static bool Stream(byte[] input) => Check(input, MemoryConnection.StreamPath);

    private static bool Check(byte[] input, string path)
    {
        if (input is not [> 0 and var frameBytes, .. { Length: <= BodyBytesMax } body])
        {
            return false;
        }

        var isValid = TrySplit(body, out var messages);
        if (path == MemoryConnection.UnaryPath && !(isValid &= messages.Count == 1))
        {
            messages.Clear();
        }

        var output = new ServerOutput(new MemoryConnection().Serve(_ =>
        [
            Frame(Settings, 0, 0, []), Frame(Headers, EndHeaders, 1, HeadersOf(path)),
            .. body.Chunk(frameBytes).Select(static data => Frame(Data, 0, 1, data)), Frame(Data, EndStream, 1, []),
        ]));

        FindingException.ThrowUnless(
            output.Headers.Contains(new("grpc-status", "0")) == isValid, "The status disagrees with Google.Protobuf.");
        FindingException.ThrowUnless(
            output.Data.SequenceEqual(messages.SelectMany(static put => Message(put.ToByteArray()))),
            "The messages disagree with Google.Protobuf.");
        return isValid;
    }

    private static bool TrySplit(ReadOnlySpan<byte> body, out List<PutRequest> messages)
    {
        messages = [];
        while (body is [0, _, _, _, _, .. var rest]
            && BinaryPrimitives.ReadUInt32BigEndian(body[1..]) is var length && length <= rest.Length
            && Protobuf.TryParse(PutRequest.Parser, rest[..(int)length]) is { } message)
        {
            messages.Add(message);
            body = rest[(int)length..];
        }

        return body.IsEmpty;
    }
}
