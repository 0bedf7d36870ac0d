using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace Quorate.Mvcc;

/// <summary>
/// Encodes and decodes commands; see docs/format/commands.md.
/// <code>| version 2 | kind | head flags | stamp, principal, request id ... | body ... |  little endian</code>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CommandCodec
{
    /// <summary>The encoded length of a command.</summary>
    public static int EncodedLength(Command command) => CommandFormat.HeadBytes + CommandWriter.BodyLength(command);

    /// <summary>The encoded length of a command with the given header.</summary>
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

    /// <summary>Writes a command into a span of exactly its encoded length.</summary>
    public static void Write(Command command, Span<byte> target) => Write(command, default, target);

    /// <summary>Writes a command with a header that carries its principal and request id.</summary>
    public static void Write(Command command, in CommandHead head, Span<byte> target) =>
        Write(command, head, stamp: default, target);

    /// <summary>
    /// Writes a command with a stamp (its time and author). The target's length must include the stamp.
    /// </summary>
    internal static void Write(Command command, in CommandHead head, in Stamp stamp, Span<byte> target)
    {
        ArgumentNullException.ThrowIfNull(command);
        var headBytes = head.Write(target, CommandWriter.KindOf(command), stamp);
        var writer = new CommandWriter(target[headBytes..]);
        writer.WriteBody(command);
        if (writer.Remaining != 0)
        {
            throw new ArgumentException("The target is longer than the encoded command.", nameof(target));
        }
    }

    /// <summary>Encodes a command into a new array.</summary>
    public static byte[] ToBytes(Command command) => ToBytes(command, default);

    /// <summary>Encodes a command into a new array, with a header that carries its principal and request id.</summary>
    public static byte[] ToBytes(Command command, in CommandHead head) => ToBytes(command, head, stamp: default);

    /// <summary>Encodes a command, with its time and author, into a new array.</summary>
    internal static byte[] ToBytes(Command command, in CommandHead head, in Stamp stamp)
    {
        var bytes = new byte[EncodedLength(command, head) + stamp.Length];
        Write(command, head, stamp, bytes.AsSpan());
        return bytes;
    }

    /// <summary>
    /// Whether the time to apply a command is bounded by its size, regardless of the store's contents.
    /// </summary>
    public static bool IsBrief(ReadOnlySpan<byte> source) =>
        CommandCost.CountOperations(source) != CommandCost.Unbounded;

    /// <summary>Reads a command's principal and request id. The result is empty if the header is incomplete.</summary>
    /// <exception cref="UnknownCommandException">The version or a flag is not known here.</exception>
    public static CommandHead HeadOf(ReadOnlySpan<byte> source)
    {
        CommandHead.TryRead(source, out var head, out _);
        return head;
    }

    /// <summary>
    /// Reads a command that fills <paramref name="source"/> exactly. The command gets its own copy of the bytes.
    /// </summary>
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
