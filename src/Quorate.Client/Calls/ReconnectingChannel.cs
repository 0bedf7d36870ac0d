using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Lock = System.Threading.Lock;

namespace Quorate.Client.Calls;

/// <summary>
/// A gRPC connection that is replaced when its member keeps failing calls. Behind a load balancer or a DNS name, only a
/// new connection can reach another member.
/// </summary>
/// <remarks>
/// A replaced connection stays open until its last call or stream has ended, so reconnecting never fails a call or
/// makes the outcome of a write unknown. Only the <see cref="StallDetector"/> closes it earlier. This class retries
/// nothing.
/// </remarks>
internal sealed class ReconnectingChannel : CallInvoker, IDisposable
{
    private const string QuorumLost = "quorum_lost";

    private readonly Func<Route, GrpcChannel> _open;
    private readonly Action<QuorateErrorReason> _onReconnecting;
    private readonly ReconnectSchedule _schedule = new(TimeProvider.System);
    private readonly Lock _gate = new();

    // The replaced connections that still have calls, and the spare ones.
    private readonly HashSet<Connection> _others = [];
    private Connection _current;
    private bool _isDisposed;

    /// <param name="open">Creates a channel, which connects on first use.</param>
    /// <param name="route">Has the addresses to avoid.</param>
    /// <param name="onReconnecting">Called with the cause when the connection has been replaced.</param>
    public ReconnectingChannel(Func<Route, GrpcChannel> open, Route route, Action<QuorateErrorReason> onReconnecting)
    {
        _open = open;
        _onReconnecting = onReconnecting;
        _current = Open(route);
    }

    /// <summary>The sockets of the connection that new calls use.</summary>
    public OpenSockets Sockets => Volatile.Read(ref _current).Route.Sockets;

    /// <summary>Whether no call or stream is in progress.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return _current.Users == 1 && _others.Count == 0;
            }
        }
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var (connection, call) = Start(
            static (calls, what) => calls.AsyncUnaryCall(what.method, what.host, what.options, what.request),
            (method, host, options, request));
        return call.With(ObserveAsync(connection, call.ResponseAsync));
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var (connection, call) = Start(
            static (calls, what) => calls.AsyncServerStreamingCall(what.method, what.host, what.options, what.request),
            (method, host, options, request));
        var reader = new Reader<TResponse>(call.ResponseStream, call, this, connection);
        return call.With(reader, reader.Dispose);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var (connection, call) = Start(
            static (calls, what) => calls.AsyncDuplexStreamingCall(what.method, what.host, what.options),
            (method, host, options));
        var reader = new Reader<TResponse>(call.ResponseStream, call, this, connection);
        return call.With(call.RequestStream, reader, reader.Dispose);
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw new NotSupportedException("the client makes no blocking calls");

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) =>
        throw new NotSupportedException("the protocol has no client streaming calls");

    /// <summary>Records that a request on a stream has had no response for too long.</summary>
    public void OnUnresponsive(TimeSpan waited) =>
        OnFailed(Volatile.Read(ref _current), CallFault.DeadlineExceeded(), waited);

    /// <summary>
    /// Creates a connection that gets no calls, and tries the addresses in use last. The caller must release it.
    /// </summary>
    public Connection OpenSpare()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            foreach (var connection in _others.Append(_current))
            {
                connection.Route.AvoidCurrent();
            }

            var spare = Open(_current.Route);
            _others.Add(spare);
            return spare;
        }
    }

    /// <summary>Sends new calls over a spare connection, which the caller has not released yet.</summary>
    public void Adopt(Connection spare)
    {
        Connection replaced;
        lock (_gate)
        {
            (replaced, _current) = (_current, spare);
            spare.Users++;
            _others.Remove(spare);
            _others.Add(replaced);
        }

        Release(replaced);
    }

    /// <summary>Ends one use of a connection, and closes it after the last one.</summary>
    public void Release(Connection connection)
    {
        lock (_gate)
        {
            connection.Users--;
            if (connection.Users > 0)
            {
                return;
            }

            _others.Remove(connection);
        }

        connection.Channel.Dispose();
    }

    /// <summary>The sockets of all connections, or of all except one.</summary>
    public OpenSockets[] FindSockets(Connection? except = null)
    {
        lock (_gate)
        {
            return [.. _others.Append(_current).Where(one => one != except).Select(static one => one.Route.Sockets)];
        }
    }

    /// <summary>Closes the sockets of all connections, which fails their calls as a reset would.</summary>
    public void Abort() => Array.ForEach(FindSockets(), static sockets => sockets.Abort());

    /// <summary>Closes all connections, which cancels their calls.</summary>
    public void Dispose()
    {
        Connection[] all;
        lock (_gate)
        {
            _isDisposed = true;
            all = [_current, .. _others];
        }

        Array.ForEach(all, static connection => connection.Channel.Dispose());
    }

    private Connection Open(Route previous)
    {
        var route = previous.Fork();
        return new Connection(_open(route), route);
    }

    // Starts a call on the current connection, which the caller must release.
    private (Connection Connection, TCall Call) Start<TWhat, TCall>(Func<CallInvoker, TWhat, TCall> start, TWhat what)
    {
        Connection connection;
        lock (_gate)
        {
            connection = _current;
            connection.Users++;
        }

        try
        {
            return (connection, start(connection.Calls, what));
        }
        catch
        {
            Release(connection);
            throw;
        }
    }

    private async Task<T> ObserveAsync<T>(Connection connection, Task<T> response)
    {
        var sentAt = Stopwatch.GetTimestamp();
        try
        {
            return await response.ConfigureAwait(false);
        }
        catch (RpcException cause)
        {
            OnFailed(connection, cause, Stopwatch.GetElapsedTime(sentAt));
            throw;
        }
        finally
        {
            Release(connection);
        }
    }

    private void OnFailed(Connection connection, RpcException cause, TimeSpan waited)
    {
        // A call that its caller has canceled says nothing about the member.
        var fault = CallFault.Of(cause);
        if (cause.StatusCode == StatusCode.Cancelled || !ReconnectSchedule.IsMemberUnavailable(fault))
        {
            return;
        }

        var hasLostQuorum = ErrorTrailer.Parse(cause.Trailers.GetValue(ErrorTrailer.Name))?.Reason == QuorumLost;
        lock (_gate)
        {
            if (_isDisposed || connection != _current)
            {
                return;
            }

            // Do this even before a reconnect is due, because a broken connection is reopened by the next call.
            connection.Route.AvoidCurrent();
            if (!_schedule.OnFailed(waited, hasLostQuorum))
            {
                return;
            }

            _current = Open(connection.Route);
            _others.Add(connection);
        }

        Release(connection);
        _onReconnecting(fault.Reason);
    }

    internal sealed class Connection(GrpcChannel channel, Route route)
    {
        public GrpcChannel Channel => channel;

        public CallInvoker Calls { get; } = channel.CreateCallInvoker();

        public Route Route => route;

        /// <summary>The number of calls and streams, plus one while this is the current connection.</summary>
        public int Users { get; set; } = 1;
    }

    private sealed class Reader<T>(
        IAsyncStreamReader<T> stream, IDisposable call, ReconnectingChannel owner, Connection connection)
        : IAsyncStreamReader<T>, IDisposable
    {
        private bool _isDisposed;

        public T Current => stream.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            try
            {
                return await stream.MoveNext(cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException cause)
            {
                // A stream may be idle for any length of time, so its wait does not count as part of the outage.
                owner.OnFailed(connection, cause, waited: TimeSpan.Zero);
                throw;
            }
        }

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isDisposed, true))
            {
                call.Dispose();
                owner.Release(connection);
            }
        }
    }
}
