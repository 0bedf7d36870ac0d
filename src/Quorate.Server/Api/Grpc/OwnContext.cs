using Grpc.Core;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// The context of a gRPC call that bypasses Grpc.AspNetCore, such as an in-process call. It has no <c>HttpContext</c>.
/// </summary>
internal abstract class OwnContext : ServerCallContext
{
    /// <summary>The status of a call whose deadline has expired.</summary>
    public static readonly Status TooLate = new(StatusCode.DeadlineExceeded, "context deadline exceeded");

    private static readonly AuthContext NoCredentials = new(null, []);

    /// <summary>The credentials of the call.</summary>
    public abstract Credentials Credentials { get; }

    /// <summary>The caller, once <see cref="GrpcEdge"/> has authenticated it.</summary>
    public Caller? Caller { get; set; }

    /// <summary>
    /// The connection's unsent responses; null if there is no connection or it carries only one call.
    /// </summary>
    public abstract SendBacklog? Unsent { get; }

    /// <inheritdoc cref="Services.CallOptions.Memory"/>
    public abstract MemoryReservation? Memory { get; }

    /// <inheritdoc/>
    protected override string HostCore => "";

    /// <inheritdoc/>
    protected override string PeerCore => Credentials.ToString();

    /// <inheritdoc/>
    protected override Metadata ResponseTrailersCore => Metadata.Empty;

    /// <inheritdoc/>
    protected override Status StatusCore { get; set; }

    /// <inheritdoc/>
    protected override WriteOptions? WriteOptionsCore { get; set; }

    /// <inheritdoc/>
    protected override AuthContext AuthContextCore => NoCredentials;

    /// <inheritdoc/>
    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("Context propagation is not supported.");
}
