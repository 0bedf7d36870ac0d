using Grpc.Core;
using Quorate.Server.Service;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Grpc.InProcess;

/// <summary>One call from the same process, as its handler sees it.</summary>
internal sealed class InProcessContext : ServerCallContext
{
    private static readonly AuthContext NoCredentials = new(null, []);

    private readonly string _method;
    private readonly CallOptions _options;
    private readonly CancellationTokenSource? _ends;

    /// <summary>A call that begins.</summary>
    /// <param name="method">The service and its method.</param>
    /// <param name="options">How the caller wants it.</param>
    /// <param name="isStream">Whether it lasts until its caller ends it.</param>
    public InProcessContext(string method, CallOptions options, bool isStream)
    {
        _method = method;
        _options = options;
        CancellationTokenCore = options.CancellationToken;
        if (isStream)
        {
            _ends = CancellationTokenSource.CreateLinkedTokenSource(options.CancellationToken);
            _ends.CancelAfter(Left);
            CancellationTokenCore = _ends.Token;
        }
    }

    /// <summary>Who asks: the program around the node, or a caller of the gateway.</summary>
    public Principal Principal { get; init; } = Principal.InProcess;

    /// <summary>How much time the caller gives it.</summary>
    public TimeSpan Left => _options.Deadline is not { } deadline || deadline == DateTime.MaxValue
        ? Timeout.InfiniteTimeSpan
        : TimeSpan.FromTicks(Math.Max(0, (deadline - DateTime.UtcNow).Ticks));

    /// <inheritdoc/>
    protected override string MethodCore => _method;

    /// <inheritdoc/>
    protected override string HostCore => "";

    /// <inheritdoc/>
    protected override string PeerCore => "in-process";

    /// <inheritdoc/>
    protected override DateTime DeadlineCore => _options.Deadline ?? DateTime.MaxValue;

    /// <inheritdoc/>
    protected override Metadata RequestHeadersCore => _options.Headers ?? Metadata.Empty;

    /// <inheritdoc/>
    protected override CancellationToken CancellationTokenCore { get; }

    /// <inheritdoc/>
    protected override Metadata ResponseTrailersCore => Metadata.Empty;

    /// <inheritdoc/>
    protected override Status StatusCore { get; set; }

    /// <inheritdoc/>
    protected override WriteOptions? WriteOptionsCore { get; set; }

    /// <inheritdoc/>
    protected override AuthContext AuthContextCore => NoCredentials;

    /// <summary>The call has failed: as its caller is told.</summary>
    public RpcException Fail(Exception exception)
    {
        var told = exception switch
        {
            RpcException refused => refused,
            TimeoutException => new RpcException(new Status(StatusCode.DeadlineExceeded, "context deadline exceeded")),
            OperationCanceledException => new RpcException(new Status(StatusCode.Cancelled, "the call was cancelled")),
            _ => new RpcException(new Status(StatusCode.Unknown, $"the handler failed: {exception.Message}")),
        };
        Status = told.Status;
        return told;
    }

    /// <summary>The caller wants no more of it.</summary>
    public void End()
    {
        if (_ends is { IsCancellationRequested: false })
        {
            _ends.Cancel();
        }

        _ends?.Dispose();
    }

    /// <inheritdoc/>
    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("a call from this process is passed on to nobody");
}
