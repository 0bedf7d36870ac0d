using Grpc.Core;
using Quorate.Client.Calls;

namespace Quorate.Client.Tests;

/// <summary>Which failed calls may be retried. A write is resent only if it was certainly not applied.</summary>
public sealed class CallFaultTests
{
    private static readonly Exception Refused =
        new HttpRequestException(HttpRequestError.ConnectionError, "connection refused");

    private static readonly Exception Broken = new HttpRequestException("the connection broke", new IOException());

    [Theory]
    [InlineData("prefix \"max-requests-per-second\" has max-keys 1", false, true)]
    [InlineData("user \"bob\" has max-leases 1", false, false)]
    [InlineData("user \"bob\" has max-requests-per-second 1", true, false)]
    public void Limit_exceeded_error_is_retried_only_for_a_rate_limit(string limit, bool isRetried, bool isRecorded)
    {
        var status = new Status(StatusCode.ResourceExhausted, $"quorate: limit exceeded: {limit}");

        var fault = CallFault.Of(new RpcException(status));

        Assert.Equal(isRetried ? QuorateErrorReason.TooManyRequests : QuorateErrorReason.LimitExceeded, fault.Reason);
        Assert.Equal((true, isRetried, isRecorded), (fault.IsNotDone, fault.IsTransient, fault.IsRecorded));
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "etcdserver: no leader", QuorateErrorReason.NoLeader, true, true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: leader changed", QuorateErrorReason.NoLeader, true, true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: server stopped", QuorateErrorReason.Unreachable, false, true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: request timed out", QuorateErrorReason.Timeout, false, true)]
    [InlineData(
        StatusCode.ResourceExhausted, "quorate: memory budget exceeded", QuorateErrorReason.TooManyRequests, true,
        true)]
    [InlineData(
        StatusCode.ResourceExhausted, "quorate: write applied, but its response exceeds the memory budget",
        QuorateErrorReason.TooLarge, false, false)]
    [InlineData(StatusCode.Unknown, "etcdserver: too many requests", QuorateErrorReason.TooManyRequests, true, true)]
    [InlineData(StatusCode.Unknown, "Exception was thrown by handler.", QuorateErrorReason.Internal, false, false)]
    [InlineData(StatusCode.DeadlineExceeded, "", QuorateErrorReason.Timeout, false, false)]
    [InlineData(StatusCode.Cancelled, "No grpc-status found.", QuorateErrorReason.Unreachable, false, true)]
    [InlineData(StatusCode.Unimplemented, "", QuorateErrorReason.Unsupported, true, false)]
    [InlineData(StatusCode.PermissionDenied, "x", QuorateErrorReason.PermissionDenied, true, false)]
    [InlineData(StatusCode.DataLoss, "etcdserver: corrupt cluster", QuorateErrorReason.DataLoss, true, false)]
    [InlineData(StatusCode.FailedPrecondition, "etcdserver: not leader", QuorateErrorReason.Refused, true, true)]
    public void Server_errors_are_classified(
        StatusCode code, string detail, QuorateErrorReason reason, bool isNotDone, bool isTransient)
    {
        var fault = CallFault.Of(new RpcException(new Status(code, detail)));

        Assert.Equal((reason, isNotDone, isTransient), (fault.Reason, fault.IsNotDone, fault.IsTransient));
    }

    // Each message contradicts its trailer. The last rows are from a newer release.
    [Theory]
    [InlineData("code=quota_exceeded outcome=not_done retryable=false", QuorateErrorReason.NoSpace, true, false)]
    [InlineData("code=no_leader outcome=unknown retryable=true", QuorateErrorReason.NoLeader, false, true)]
    [InlineData("code=conflict reason=new outcome=not_done new=1", QuorateErrorReason.Refused, true, false)]
    [InlineData("code=conflict outcome=new", QuorateErrorReason.Refused, false, false)]
    [InlineData("code=new outcome=not_done retryable=true", QuorateErrorReason.Refused, true, true)]
    [InlineData("code=new", QuorateErrorReason.Refused, false, false)]
    public void Trailer_overrides_the_message(
        string trailer, QuorateErrorReason reason, bool isNotDone, bool isTransient)
    {
        var status = new Status(StatusCode.FailedPrecondition, "etcdserver: key not found");

        var fault = CallFault.Of(new RpcException(status, [new("quorate-error", trailer)]));

        Assert.Equal((reason, isNotDone, isTransient), (fault.Reason, fault.IsNotDone, fault.IsTransient));
        Assert.False(fault.IsRecorded);
    }

    // When etcd returns "server stopped", it may already have proposed the write. Quorate returns that error only for
    // writes that it has not proposed. The client recognizes Quorate by the quorate-message-bin trailer.
    [Fact]
    public void Shutdown_error_from_Quorate_means_that_the_write_was_not_applied()
    {
        var trailers = new Metadata { { "quorate-message-bin", "this node is stopping"u8.ToArray() } };

        var fault = CallFault.Of(
            new RpcException(new Status(StatusCode.Unavailable, "etcdserver: server stopped"), trailers));

        Assert.True(fault.IsNotDone);
        Assert.Equal(("this node is stopping", "etcdserver: server stopped"), (fault.Message, fault.ServerMessage));
    }

    // To discard a response that the client has not read, a node resets the HTTP/2 stream with ENHANCE_YOUR_CALM. The
    // gRPC client reports that reset as ResourceExhausted.
    [Fact]
    public void Write_outcome_is_unknown_if_the_server_resets_the_stream_to_free_memory()
    {
        var fault = CallFault.Of(new RpcException(new Status(StatusCode.ResourceExhausted, "x", Broken)));

        Assert.False(fault.IsNotDone);
    }

    [Fact]
    public void Only_a_failure_to_connect_proves_that_nothing_was_sent()
    {
        var refused = CallFault.Of(new RpcException(new Status(StatusCode.Unavailable, "x", Refused)));
        var broken = CallFault.Of(new RpcException(new Status(StatusCode.Unavailable, "x", Broken)));

        Assert.True(refused is { IsNotDone: true, IsTransient: true, ServerMessage: null });
        Assert.True(broken is { IsNotDone: false, IsTransient: true, ServerMessage: null });
    }
}
