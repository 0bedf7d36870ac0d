using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// The ASP.NET Core response of a stream. It has one writer, but at a call's deadline Grpc.AspNetCore completes it from
/// another thread, possibly during a write.
/// </summary>
internal sealed class Http2Response(Http2Sender sender, Http2Stream stream, Func<HeaderField, HeaderField> filter)
    : PipeWriter, IHttpResponseFeature, IHttpResponseBodyFeature, IHttpResponseTrailersFeature
{
    private readonly Lock _gate = new();
    private readonly ByteChain _body = new();
    private byte[]? _unsentHeaders;

    public int StatusCode { get; set; } = StatusCodes.Status200OK;

    public string? ReasonPhrase { get; set; }

    public IHeaderDictionary Headers { get; set; } = new HeaderDictionary();

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public bool HasStarted { get; private set; }

    public PipeWriter Writer => this;

    public Stream Stream => AsStream();

    Stream IHttpResponseFeature.Body { get => Stream; set => throw NoMiddleware(); }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        lock (_gate)
        {
            return _body.GetMemory(sizeHint);
        }
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        lock (_gate)
        {
            _body.Advance(bytes);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            _unsentHeaders = TakeHeaders();
            return Task.CompletedTask;
        }
    }

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Task space;
        lock (_gate)
        {
            space = sender.SendAsync(stream, TakeHeaders(), BodyToSend, trailers: null);
        }

        await space.WaitAsync(cancellationToken);
        return new FlushResult(isCanceled: false, isCompleted: stream.IsClosed);
    }

    public Task CompleteAsync()
    {
        lock (_gate)
        {
            // Send a copy of the body. Buffers are recycled for other responses once they are sent, and the handler may
            // still be writing to the original ones.
            var rest = new ByteChain();
            BodyToSend.CopyTo(rest);
            return sender.SendAsync(stream, TakeHeaders(), rest, Encode([], Trailers));
        }
    }

    public override void Complete(Exception? exception = null) => _ = ((IHttpResponseBodyFeature)this).CompleteAsync();

    /// <summary>Completes the response after the handler has returned.</summary>
    public void Finish()
    {
        lock (_gate)
        {
            sender.Finish(stream, TakeHeaders(), BodyToSend, Encode([], Trailers));
        }
    }

    /// <summary>Does nothing, because flushed data is always sent immediately.</summary>
    public void DisableBuffering()
    {
    }

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public override void CancelPendingFlush() => throw NoMiddleware();

    public void OnStarting(Func<object, Task> callback, object state) => throw NoMiddleware();

    public void OnCompleted(Func<object, Task> callback, object state) => throw NoMiddleware();

    private ByteChain BodyToSend => HttpMethods.IsHead(stream.Head.Method) ? new ByteChain() : _body;

    private static NotSupportedException NoMiddleware() => new("Response callbacks are not supported.");

    private byte[] Encode(List<HeaderField> fields, IHeaderDictionary more)
    {
        foreach (var (name, values) in more)
        {
            foreach (var value in values)
            {
                fields.Add(filter(new HeaderField(name.ToLowerInvariant(), value?.ReplaceLineEndings(" ") ?? "")));
            }
        }

        return HeaderEncoder.Encode(CollectionsMarshal.AsSpan(fields));
    }

    private byte[]? TakeHeaders()
    {
        var headers = HasStarted
            ? _unsentHeaders
            : Encode([new HeaderField(":status", StatusCode.ToString(CultureInfo.InvariantCulture))], Headers);
        (HasStarted, _unsentHeaders) = (true, null);
        return headers;
    }
}
