using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;
using Shared;

namespace Quorate.Client.Tests;

/// <summary>These tests mostly wait, so they run beside the others.</summary>
[Trait("Tier", "Extended")]
public sealed class SlowNetworkTests(SecureNode node) : IClassFixture<SecureNode>, IDisposable
{
    private static readonly TimeSpan Far = TimeSpan.FromMilliseconds(400);

    private readonly FaultyLink _relay = new(node.Plain);

    private string Named => $"member.test:{IPEndPoint.Parse(node.Plain).Port}";

    public void Dispose() => _relay.Dispose();

    [Fact]
    public async Task Calls_wait_for_a_lookup_that_outlasts_their_attempts()
    {
        var (lookup, log) = (new TaskCompletionSource<IPAddress[]>(), new TestLog(LogLevel.Trace));
        await using var client = new QuorateClient(
            WithDns(lookup.Task, Named) with { LeaderTimeout = TimeSpan.Zero, LoggerFactory = log });
        Task[] calls =
        [
            client.Kv.PutAsync("dns", "1"), client.Admin.GetStatusAsync(), client.Maintenance.GetStatusAsync(Named),
            client.Watch.WatchAsync("dns", new() { TellCreated = true }).FirstAsync().AsTask(),
            client.ResolveEndpointsAsync(),
        ];

        await Wait.UntilAsync(() => log.Lines.Count > 10 || calls.Any(static call => call.IsCompleted));

        Assert.DoesNotContain(calls, static call => call.IsCompleted);
        lookup.SetResult([IPAddress.Loopback]);
        await Task.WhenAll(calls);
    }

    [Fact]
    public async Task Hanging_lookup_does_not_hide_another_endpoint()
    {
        await using var client = new QuorateClient(
            WithDns(new TaskCompletionSource<IPAddress[]>().Task, Named, node.Plain));

        Assert.Equal(node.Plain, (await client.Auth.AddRoleAsync("dns")).Header.Endpoint);
    }

    [Fact]
    public async Task Error_names_the_step_that_failed()
    {
        using var frozen = new FaultyLink(node.Secure);
        frozen.IsCut = true;
        var unknown = Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));
        await using var client = new QuorateClient(SecureNode.Patient(Named, $"https://{frozen.Endpoint}") with
        {
            Dialer = new((_, _) => unknown),
            LeaderTimeout = TimeSpan.Zero,
            ConnectTimeout = TimeSpan.FromSeconds(1),
        });

        var error = await Assert.ThrowsAsync<QuorateException>(() => client.Auth.AddRoleAsync("unsent"));

        Assert.Equal(QuorateErrorReason.Unreachable, error.Reason);
        Assert.Matches("DNS lookup of member.test failed: .*the TLS handshake timed out", error.Message);
    }

    [Fact]
    public Task Slow_upload_neither_delays_renewals_nor_counts_as_a_stall() => RenewDuringSlowUploadAsync();

    [Fact]
    [Trait("Tier", "Nightly")]
    public async Task Renewal_during_a_slow_upload_takes_less_than_two_intervals() =>
        Assert.True(await RenewDuringSlowUploadAsync() < 2, "it was sent twice");

    [Fact]
    public async Task Watches_do_not_need_a_round_trip_each()
    {
        const int Count = 200;
        _relay.RoundTrip = Far;
        await using var client = new QuorateClient(SecureNode.Patient(_relay.Endpoint));

        // Every tenth range is invalid, to check that each rejection reaches the right watch.
        var errors = await Task.WhenAll(Enumerable.Range(0, Count).Select(i => Record.ExceptionAsync(
            () => client.Watch.WatchAsync(new KeyRange("b", i % 10 == 0 ? "a" : "c"), new() { TellCreated = true })
                .FirstAsync().AsTask()))).WaitAsync(Count / 2 * Far);

        Assert.All(errors, static (error, i) => Assert.Equal(i % 10 == 0, error is not null));
    }

    [Fact]
    public async Task Connection_check_allows_for_the_measured_round_trip()
    {
        _relay.RoundTrip = Far;
        await using var client = new QuorateClient(
            SecureNode.Patient(_relay.Endpoint) with { ConnectTimeout = Far * 0.75, FailFast = true });

        await Wait.UntilAsync(() => client.ConnectionState == QuorateConnectionState.Connected);
    }

    // Returns the time from the grant to the first renewal, in renewal intervals.
    private async Task<double> RenewDuringSlowUploadAsync()
    {
        var log = new TestLog(LogLevel.Trace);
        await using var client = new QuorateClient(SecureNode.Patient(_relay.Endpoint, node.Plain) with
        {
            StallTimeout = TimeSpan.FromSeconds(3),
            LoggerFactory = log,
        });
        var lease = (KeptLease)await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(18));
        var grantedAt = lease.RenewedAt;
        (_relay.RoundTrip, _relay.BytesPerSecond) = (Far, 32_000);

        var upload = client.Kv.PutAsync("upload", new byte[1_400_000]);
        await Eventually.IsRenewedAsync(lease);

        Assert.False(upload.IsCompleted);
        Assert.Empty(log.Lines);
        return Stopwatch.GetElapsedTime(grantedAt, lease.RenewedAt) / lease.Interval;
    }

    private static QuorateClientOptions WithDns(Task<IPAddress[]> lookup, params string[] endpoints) =>
        SecureNode.Patient(endpoints) with
        {
            Dialer = new Dialer((_, _) => lookup) { LookupWait = TimeSpan.FromMilliseconds(20) },
            StallTimeout = Timeout.InfiniteTimeSpan,
        };
}
