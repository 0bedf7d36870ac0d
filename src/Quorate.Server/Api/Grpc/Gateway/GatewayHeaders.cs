using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Quorate.Server.Api.Grpc.InProcess;
using Quorate.Server.Services;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Converts HTTP request headers to the credentials, metadata and deadline of a gRPC call.</summary>
internal static class GatewayHeaders
{
    /// <summary>Browsers cannot set WebSocket headers, so they offer this subprotocol followed by the token.</summary>
    public const string Bearer = "Bearer";

    // Each response byte counts as this many bytes of the memory budget. The gateway holds a response in three forms:
    // encoded bytes, a message object, and base64 in a buffer that grows by doubling.
    private const int JsonWeight = 6;

    private static readonly (string Header, string Key)[] PassedOn =
    [
        (HeaderNames.TraceParent, HeaderNames.TraceParent),
        ($"Grpc-Metadata-{GrpcEdge.WantsLeader}", GrpcEdge.WantsLeader),
    ];

    /// <summary>Creates the call context for a request.</summary>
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

        // As in etcd, a client certificate does not authenticate the user of a gateway request.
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
