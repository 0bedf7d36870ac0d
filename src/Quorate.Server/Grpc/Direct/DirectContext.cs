using System.Buffers;
using Grpc.Core;
using Quorate.Server.Http2;
using Quorate.Server.Service;

namespace Quorate.Server.Grpc.Direct;

/// <summary>One direct call as its handler sees it, and its end on the wire.</summary>
/// <remarks>It has no timer: a client resets its stream at its deadline, and waits for the cluster end then.</remarks>
internal sealed class DirectContext(Http2Client client, Http2Stream stream) : OwnContext
{
    private static readonly HeaderField[] Usual = [new(":status", "200"), new("content-type", "application/grpc")];
    private static readonly byte[] Headers = HeaderEncoder.Encode(Usual);
    private static readonly byte[] Ok = HeaderEncoder.Encode(new HeaderField("grpc-status", "0"));
    private static readonly SearchValues<char> InKeys = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789_-.");

    /// <summary>Whether nobody can be answered any more.</summary>
    public bool IsGivenUp => stream.IsClosed;

    /// <inheritdoc/>
    public override Principal Principal => client.AsEtcdClient;

    /// <inheritdoc/>
    public override UnsentAnswers Unsent => client.Unsent;

    /// <inheritdoc/>
    protected override string MethodCore => stream.Head.Target;

    /// <inheritdoc/>
    protected override DateTime DeadlineCore { get; } =
        GrpcTimeout.DeadlineOf(stream.Head.Find("grpc-timeout")) ?? DateTime.MaxValue;

    /// <inheritdoc/>
    protected override Metadata RequestHeadersCore { get; } = MetadataOf(stream.Head);

    /// <inheritdoc/>
    protected override CancellationToken CancellationTokenCore => stream.Aborted;

    /// <summary>Ends the call with a message.</summary>
    public void Answer(ByteChain message) => client.Sender.Finish(stream, Headers, message, Ok);

    /// <summary>Ends it without one.</summary>
    public void Refuse(RpcException refusal)
    {
        var status = DateTime.UtcNow >= Deadline ? TooLate : refusal.Status;
        var block = HeaderEncoder.Encode(
        [
            .. Usual, new("grpc-status", $"{(int)status.StatusCode}"), new("grpc-message", Escape(status.Detail)),
            .. refusal.Trailers.Select(static trailer => new HeaderField(
                trailer.Key, trailer.IsBinary ? Convert.ToBase64String(trailer.ValueBytes) : trailer.Value)),
        ]);
        client.Sender.Finish(stream, block, new ByteChain(), trailers: []);
    }

    private static string Escape(string words) => string.Concat(words.EnumerateRunes().Select(
        static rune => rune.Value is >= ' ' and <= '~' and not '%' ? $"{rune}" : Uri.EscapeDataString($"{rune}")));

    // Without what belongs to the transport; and no handler reads binary metadata.
    private static Metadata MetadataOf(RequestHead head)
    {
        Metadata? metadata = null;
        foreach (var field in head.Fields)
        {
            if (field.Name is not ("content-type" or "te" or "user-agent" or "grpc-timeout" or "grpc-accept-encoding")
                && !field.Name.EndsWith(Metadata.BinaryHeaderSuffix, StringComparison.Ordinal)
                && !field.Name.AsSpan().ContainsAnyExcept(InKeys))
            {
                (metadata ??= []).Add(field.Name, field.Text);
            }
        }

        return metadata ?? Metadata.Empty;
    }
}
