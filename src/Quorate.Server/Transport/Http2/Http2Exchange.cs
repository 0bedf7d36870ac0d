using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorate.Server.Transport.Http2;

/// <summary>Exposes a stream as an <see cref="HttpContext"/>, for the general handlers and Grpc.AspNetCore.</summary>
internal sealed class Http2Exchange(Http2Client client, Http2Stream stream, Http2Handlers handlers)
    : IRequestBodyPipeFeature, IHttpRequestLifetimeFeature, IHttpResetFeature
{
    /// <inheritdoc/>
    public PipeReader Reader => stream.Body!;

    /// <inheritdoc/>
    public CancellationToken RequestAborted { get; set; } = stream.Aborted;

    /// <summary>Runs the request handler, unless the stream is already closed.</summary>
    public void Start() => _ = RunAsync();

    /// <inheritdoc/>
    public void Abort() => client.Sender.Reset(stream, Http2Error.Internal);

    /// <summary>Resets the stream if its response is complete, as Grpc.AspNetCore does at a call's deadline.</summary>
    /// <remarks>
    /// That library also asks for a reset when the token of a write is cancelled. The write fails without one, and the
    /// handler then sends its status. A client would see the reset as CANCELLED, and would not resume its watch.
    /// </remarks>
    public void Reset(int errorCode)
    {
        if (stream.Trailers is not null)
        {
            client.Sender.Reset(stream, (Http2Error)errorCode);
        }
    }

    private async Task RunAsync()
    {
        var response = new Http2Response(client.Sender, stream, handlers.FilterHeader);
        try
        {
            if (!stream.IsClosed)
            {
                await handlers.Respond(NewContext(response));
            }
        }
        catch (Exception fault)
        {
            // If the request handler throws, abort only this stream, not the whole connection.
            if (!stream.IsClosed)
            {
                handlers.Logger.RequestFailed(fault, stream.Head.Method, stream.Head.Target);
                Abort();
            }
        }

        response.Finish();
        stream.Body!.Finish();
    }

    private DefaultHttpContext NewContext(Http2Response response)
    {
        var features = new FeatureCollection(initialCapacity: 16);
        features.Set<IHttpRequestFeature>(NewRequest(stream.Head));
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpResetFeature>(this);
        features.Set<IHttpResponseFeature>(response);
        features.Set<IHttpResponseBodyFeature>(response);
        features.Set<IHttpResponseTrailersFeature>(response);
        features.Set<IHttpConnectionFeature>(
            new HttpConnectionFeature { RemoteIpAddress = client.Remote.Address, RemotePort = client.Remote.Port });
        features.Set(client.Certificate);
        features.Set(client.Unsent);
        features.Set(stream.Response);
        return new DefaultHttpContext(features);
    }

    private HttpRequestFeature NewRequest(RequestHead head)
    {
        var query = head.Target.IndexOf('?') is var at and >= 0 ? at : head.Target.Length;
        var request = new HttpRequestFeature
        {
            Protocol = HttpProtocol.Http2,

            // The client's ":scheme" header cannot be trusted.
            Scheme = client.IsTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp,
            Method = head.Method,
            RawTarget = head.Target,
            Path = head.Target == "*" ? "" : Uri.UnescapeDataString(head.Target[..query]),
            QueryString = head.Target[query..],
            Body = Reader.AsStream(),
        };
        foreach (var field in head.Fields)
        {
            request.Headers.Append(field.Name, field.Text);
        }

        request.Headers.Host = head.Authority ?? request.Headers.Host.ToString();
        return request;
    }
}
