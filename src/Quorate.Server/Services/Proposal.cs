using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>A command that <see cref="WriteAdmission"/> has admitted, and the buffer that it is encoded into.</summary>
internal sealed class Proposal(ValidCommand valid, CallOptions options, CommandHead head, CallerAuthor? author)
{
    private byte[]? _buffer;

    public ValidCommand Valid => valid;

    public CallOptions Options => options;

    /// <summary>
    /// Encodes the command. Call it again for each attempt to propose the command, because the encoding depends on the
    /// current time and feature level.
    /// </summary>
    public ReadOnlyMemory<byte> Encode(IHostedMember member)
    {
        var stamp = author is null || member.FeatureLevel < Stamp.FirstLevel
            ? default
            : new Stamp(member.ClusterTimeMs, author.Kind, author.Name);
        var length = CommandCodec.EncodedLength(valid.Command, head);
        _buffer ??= WriteBuffers.Rent(length + Stamp.FixedBytes + (author?.Name.Length ?? 0));
        var encoded = _buffer.AsMemory(0, length + stamp.Length);
        CommandCodec.Write(valid.Command, head, stamp, encoded.Span);
        return encoded;
    }

    /// <summary>
    /// Returns the encoded command's buffer to its pool. Call this only after the proposal, including any retries, has
    /// completed. Until then, the member may still read the buffer.
    /// </summary>
    public void Release()
    {
        WriteBuffers.Return(_buffer!);
        _buffer = null;
    }
}
