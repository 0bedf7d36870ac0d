using Quorate.Mvcc;

namespace Quorate.Fuzz.Peer;

/// <summary>Decodes a command from a proposal or a log entry, as the state machine does before applying it.</summary>
internal static class CommandChecks
{
    /// <summary>Returns false if the payload is malformed or comes from a later version.</summary>
    public static bool Check(ReadOnlyMemory<byte> payload)
    {
        try
        {
            _ = CommandCodec.IsBrief(payload.Span);
            var head = CommandCodec.HeadOf(payload.Span);
            var isRead = CommandCodec.TryRead(payload, out var command, out _);
            FindingException.ThrowUnless(
                PutReader.FindPlainBody(payload.Span) is not (> 0 and var body)
                    || PutReader.TryRead(payload.Span[body..], out _) == isRead,
                "The fast path for puts disagrees with the command decoder.");
            if (isRead)
            {
                CheckRoundTrip(command!, head);
            }

            return isRead;
        }
        catch (UnknownCommandException)
        {
            return false;
        }
    }

    private static void CheckRoundTrip(Command command, CommandHead head)
    {
        var bytes = CommandCodec.ToBytes(command, head);
        FindingException.ThrowUnless(
            CommandCodec.TryRead(bytes.AsMemory(), out var again, out _)
                && CommandCodec.ToBytes(again, CommandCodec.HeadOf(bytes)).SequenceEqual(bytes),
            "A command changes when it is encoded again.");
    }
}
