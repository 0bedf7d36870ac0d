using Google.Protobuf;

namespace Quorate.Fuzz.Grpc;

/// <summary>Wraps Google.Protobuf, the reference against which Quorate's own protobuf code is checked.</summary>
internal static class Protobuf
{
    /// <summary>Parses a message; null if it is malformed.</summary>
    public static T? TryParse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
