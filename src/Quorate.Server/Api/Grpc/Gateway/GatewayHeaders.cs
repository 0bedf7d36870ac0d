using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Quorate.Server.Api.Grpc.InProcess;
using Quorate.Server.Services;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Makes of the headers of a request what a call over gRPC has: caller, metadata and deadline.</summary>
internal static class GatewayHeaders
{
    /// <summary>A page cannot set headers on a WebSocket: it offers this protocol, and then its token.</summary>
    public const string Bearer = "Bearer";

    // A response exists as encoded bytes, as a message, and as base64 in a buffer that grows by doubling.
    private const int JsonWeight = 6;

    private static readonly (string Header, string Key)[] PassedOn =
    [
        (HeaderNames.TraceParent, HeaderNames.TraceParent),
        ($"Grpc-Metadata-{GrpcEdge.WantsLeader}", GrpcEdge.WantsLeader),
    ];

    /// <summary>The call that a request begins.</summary>
    public static InProcessContext ContextOf(HttpContext http, string method, CancellationToken callerGone)
    {
        var headers = http.Request.Headers;
        var metadata = new Metadata();
        foreach (var (header, key) in PassedOn)
        {
            if (headers.TryGetValue(header, out var value))
            {
                metadata.Add(key, value.ToString());
            }
        }

        // As in etcd, a certificate does not name the user of a gateway request.
        var token = headers.GetCommaSeparatedValues(HeaderNames.SecWebSocketProtocol) is [Bearer, var offered]
            ? offered
            : (string?)headers[$"Grpc-Metadata-{GrpcCallers.Token}"];
        var credentials = HttpCallers.CredentialsOf(http, token) with
        {
            IsEtcdClient = true,
            IgnoresCertificate = true,
        };
        var deadline = GrpcTimeout.DeadlineOf(headers.GrpcTimeout);
        var memory = http.Features.Get<MemoryReservation>();
        memory?.Weight = JsonWeight;
        return new InProcessContext(
            method, new CallOptions(metadata, deadline, callerGone), isStream: true,
            HttpCallers.IsWebPage(headers) ? credentials.FromWebPage() : credentials,
            http.Features.Get<SendBacklog>(), memory);
    }
}
