using Grpc.Core;
using Quorate.Server.Services;
using CallOptions = Grpc.Core.CallOptions;

namespace Quorate.Server.Api.Grpc.InProcess;

/// <summary>The server-side context of an in-process call.</summary>
internal sealed class InProcessContext : OwnContext
{
    private readonly string _method;
    private readonly CallOptions _options;
    private readonly CancellationTokenSource? _ends;

    /// <summary>Creates the context for a new call.</summary>
    /// <param name="method">The full method name.</param>
    /// <param name="options">The caller's headers, deadline and cancellation token.</param>
    /// <param name="isStream">Whether the call is a stream, which lasts until the caller ends it.</param>
    /// <param name="credentials">The credentials of a gateway request; null for the host application.</param>
    /// <param name="unsent">The responses that the gateway client has not read yet.</param>
    /// <param name="memory">The memory reservation that the call's responses are charged to.</param>
    public InProcessContext(
        string method, CallOptions options, bool isStream, Credentials? credentials = null,
        SendBacklog? unsent = null, MemoryReservation? memory = null)
    {
        (Unsent, Memory) = (unsent, memory);
        Credentials = credentials ?? Credentials.Of(
            address: null, certificate: null,
            options.Headers?.GetValue(GrpcCallers.Token) ?? options.Headers?.GetValue(GrpcCallers.Authorization));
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

    /// <inheritdoc/>
    public override Credentials Credentials { get; }

    /// <inheritdoc/>
    public override SendBacklog? Unsent { get; }

    /// <inheritdoc/>
    public override MemoryReservation? Memory { get; }

    /// <summary>The time left until the call's deadline.</summary>
    public TimeSpan Left => _options.Deadline is not { } deadline || deadline == DateTime.MaxValue
        ? Timeout.InfiniteTimeSpan
        : TimeSpan.FromTicks(Math.Max(0, (deadline - DateTime.UtcNow).Ticks));

    /// <inheritdoc/>
    protected override string MethodCore => _method;

    /// <inheritdoc/>
    protected override DateTime DeadlineCore => _options.Deadline ?? DateTime.MaxValue;

    /// <inheritdoc/>
    protected override Metadata RequestHeadersCore => _options.Headers ?? Metadata.Empty;

    /// <inheritdoc/>
    protected override CancellationToken CancellationTokenCore { get; }

    /// <summary>Sets the call's status from an exception, and returns the error for the caller.</summary>
    public RpcException Fail(Exception exception)
    {
        var reported = exception switch
        {
            RpcException rejected => rejected,
            TimeoutException => new RpcException(TooLate),
            OperationCanceledException => new RpcException(new Status(StatusCode.Cancelled, "the call was cancelled")),
            _ => new RpcException(new Status(StatusCode.Unknown, $"internal server error: {exception.Message}")),
        };
        Status = reported.Status;
        return reported;
    }

    /// <summary>Cancels the call and releases its resources.</summary>
    public void End()
    {
        if (_ends is { IsCancellationRequested: false })
        {
            _ends.Cancel();
        }

        _ends?.Dispose();
    }
}
