using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace Quorate.Mvcc;

/// <summary>
/// Commands to bytes and back; see docs/format/commands.md.
/// <code>| version 2 | kind | head flags | who asked, and by which request ... | body ... |  little endian</code>
/// </summary>
public static class CommandCodec
{
    /// <summary>How many bytes a command takes.</summary>
    public static int EncodedLength(Command command) => CommandFormat.HeadBytes + CommandWriter.BodyLength(command);

    /// <summary>How many bytes a command takes with a head that names who asked.</summary>
    public static int EncodedLength(Command command, in CommandHead head) =>
        head.Length + CommandWriter.BodyLength(command);

    /// <summary>Writes a command; it should have passed <see cref="CommandValidator"/>.</summary>
    public static void Write(Command command, IBufferWriter<byte> target)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentNullException.ThrowIfNull(target);
        var length = EncodedLength(command);
        Write(command, target.GetSpan(length)[..length]);
        target.Advance(length);
    }

    /// <summary>Writes a command into a span of exactly as many bytes as it takes.</summary>
    public static void Write(Command command, Span<byte> target) => Write(command, default, target);

    /// <summary>The same with a head that names who asked, and by which request.</summary>
    public static void Write(Command command, in CommandHead head, Span<byte> target)
    {
        ArgumentNullException.ThrowIfNull(command);
        var headBytes = head.Write(target, CommandWriter.KindOf(command));
        var writer = new CommandWriter(target[headBytes..]);
        writer.WriteBody(command);
        StoreInvariant.Holds(writer.Remaining == 0, "the length computed for a command is the length written");
    }

    /// <summary>The command as bytes of its own.</summary>
    public static byte[] ToBytes(Command command) => ToBytes(command, default);

    /// <summary>The same with a head that names who asked, and by which request.</summary>
    public static byte[] ToBytes(Command command, in CommandHead head)
    {
        var bytes = new byte[EncodedLength(command, head)];
        Write(command, head, bytes.AsSpan());
        return bytes;
    }

    /// <summary>Whether applying a command takes a time that its size bounds, whatever the store holds.</summary>
    public static bool IsBrief(ReadOnlySpan<byte> source) =>
        CommandCost.CountOperations(source) != CommandCost.Unbounded;

    /// <summary>Who asked for a command, and by which request; nobody where the bytes are no whole head.</summary>
    /// <exception cref="UnknownCommandException">The version or a flag is not known here.</exception>
    public static CommandHead HeadOf(ReadOnlySpan<byte> source)
    {
        CommandHead.TryRead(source, out var head, out _);
        return head;
    }

    /// <summary>Reads a command that fills <paramref name="source"/> exactly; copies what it keeps.</summary>
    /// <returns>False when the bytes break the format; <paramref name="error"/> says where.</returns>
    /// <exception cref="UnknownCommandException">The version or a kind is not known here.</exception>
    public static bool TryRead(
        ReadOnlySpan<byte> source,
        [NotNullWhen(true)] out Command? command,
        [NotNullWhen(false)] out string? error) =>
        TryRead(source.ToArray().AsMemory(), out command, out error);

    /// <summary>
    /// Reads a command that fills <paramref name="source"/> exactly; its keys and values are slices of it.
    /// </summary>
    /// <returns>False when the bytes break the format; <paramref name="error"/> says where.</returns>
    /// <exception cref="UnknownCommandException">The version or a kind is not known here.</exception>
    public static bool TryRead(
        ReadOnlyMemory<byte> source,
        [NotNullWhen(true)] out Command? command,
        [NotNullWhen(false)] out string? error)
    {
        var reader = new CommandReader(source);
        command = reader.ReadCommand();
        error = reader.Error;
        if (error is not null)
        {
            command = null;
        }

        return command is not null;
    }
}
