using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>Injects failures into the client's background loops. The logger throws in every test.</summary>
[Trait("Tier", "Extended")]
public sealed class BackgroundFailureTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(12);

    private readonly TestLog _log =
        new(LogLevel.Trace, static _ => throw new InvalidOperationException("the log is unavailable"));

    [Theory]
    [InlineData(typeof(IOException), HealthStatus.Healthy)]
    [InlineData(typeof(FormatException), HealthStatus.Degraded)]
    public async Task Renewals_and_watches_survive_an_exception_from_their_streams(Type thrown, HealthStatus expected)
    {
        var failed = new ConcurrentDictionary<string, bool>();
        await using var client = NewClient(method => failed.TryAdd(method, true)
            ? throw (Exception)Activator.CreateInstance(thrown)!
            : Task.CompletedTask);

        var lease = await client.Lease.KeepNewAsync(TimeToLive);
        await client.Watch.WatchAsync("k", new() { TellCreated = true }).FirstAsync().AsTask()
            .WaitAsync(Wait.Limit);
        await Eventually.IsRenewedAsync(lease);

        var health = await new ConfigurationHealthCheck([client], []).CheckHealthAsync(new HealthCheckContext());
        Assert.Equal(expected, health.Status);
        Assert.Equal(expected == HealthStatus.Degraded, HasFailed("lease renewal"));
        Assert.Equal(expected == HealthStatus.Degraded, HasFailed("watch stream"));
    }

    [Fact]
    public async Task Watch_moves_to_a_new_stream_if_the_old_one_ends_during_a_blocked_write()
    {
        await using var client = NewClient(new BlockedFirstStream());

        var watch = client.Watch.WatchAsync("k", new() { CreatedNotify = true });

        Assert.Empty((await watch.FirstAsync().AsTask().WaitAsync(Wait.Limit)).Events);
    }

    [Fact]
    public async Task Renewals_move_to_a_new_stream_if_the_old_one_ends_during_a_blocked_write()
    {
        await using var client = NewClient(new BlockedFirstStream());

        await Eventually.IsRenewedAsync(await client.Lease.KeepNewAsync(TimeToLive));
    }

    [Fact]
    public async Task Overdue_renewal_still_counts_when_it_gets_a_response()
    {
        var (writes, resent) = (0, new TaskCompletionSource());

        // The first renewal arrives only after the client has sent a second one, which never arrives.
        await using var client = NewClient(_ => Interlocked.Increment(ref writes) > 1 && resent.TrySetResult()
            ? new TaskCompletionSource().Task
            : resent.Task);

        await Eventually.IsRenewedAsync(await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(15)));
    }

    [Fact]
    public async Task Prefix_view_and_lock_monitor_restart_after_an_unexpected_exception()
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        var isFailing = false;
        await using var client = new QuorateClient(
            node.Server.CallInvoker
                .Intercept(new WriteHook(_ => isFailing ? throw new IOException() : Task.CompletedTask))
                .Intercept(headers => isFailing ? throw new FormatException() : headers),
            SecureNode.Patient("unused") with { LoggerFactory = _log });
        await using var view = await client.OpenViewAsync("view/");
        await using var held = await client.Lock.AcquireAsync("lock");
        await view.WaitForRevisionAsync((await client.Kv.PutAsync("view/k", "0")).Header.Revision, limit.Token);

        // The view has its own stream. Wait until the shared one, which the lock uses, is open too.
        await client.Watch.WatchAsync("k", new() { CreatedNotify = true }, limit.Token).FirstAsync();

        // A broken watch stream makes both read their keys again, which throws.
        isFailing = true;
        await client.Watch.RequestProgressAsync();
        await Wait.UntilAsync(() => HasFailed("prefix view") && HasFailed("lock monitor"));
        isFailing = false;

        var put = await client.Kv.PutAsync("view/k", "1");
        Assert.Single((await view.WaitForRevisionAsync(put.Header.Revision, limit.Token)).Values);
        Assert.False(held.Lost.IsCancellationRequested);
        await client.Kv.DeleteAsync(held.Key);
        await Eventually.IsCancelledAsync(held.Lost);
    }

    private bool HasFailed(string task) =>
        _log.Records.Any(one =>
            one.Level == LogLevel.Error && one.Message == $"The background task '{task}' failed unexpectedly.");

    private QuorateClient NewClient(Func<string, Task> beforeWrite) => NewClient(new WriteHook(beforeWrite));

    private QuorateClient NewClient(Interceptor faults) => new(
        node.Server.CallInvoker.Intercept(faults), SecureNode.Patient("unused") with { LoggerFactory = _log });

    // The hook can throw to fail the write, or return a task that delays the message's delivery.
    private sealed class WriteHook(Func<string, Task> beforeWrite) : Interceptor
    {
        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            var (call, sent) = (continuation(context), Task.CompletedTask);
            return new(
                new Writer<TRequest>(Write), call.ResponseStream, call.ResponseHeadersAsync, call.GetStatus,
                call.GetTrailers, call.Dispose);

            void Write(TRequest message) => sent = Task.WhenAll(sent, beforeWrite(context.Method.Name))
                .ContinueWith(_ => call.RequestStream.WriteAsync(message), TaskScheduler.Default).Unwrap();
        }
    }

    private sealed class Writer<T>(Action<T> write) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task CompleteAsync() => Task.CompletedTask;

        public Task WriteAsync(T message) => Task.Run(() => write(message));
    }
}
