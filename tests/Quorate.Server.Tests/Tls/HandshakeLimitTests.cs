using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Quorate.Node;

namespace Quorate.Server.Tests.Tls;

/// <summary>Tests which threads run TLS handshakes, and that stalled handshakes time out or are evicted.</summary>
public sealed class HandshakeLimitTests : IDisposable
{
    // The first bytes of a TLS ClientHello. The rest is never sent, so the handshake stalls.
    private static readonly byte[] PartialHello = [22, 3, 1, 2, 0, 1];

    private readonly TestCertificates _ca = new();

    public void Dispose() => _ca.Dispose();

    [Fact]
    public async Task Stalled_handshake_times_out()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var context = new TlsContext(TlsRole.Peer, TlsEnd.Options(_ca.Node()), new TestLog().CreateLogger(), clock);
        var (server, client) = await TlsEnd.PairAsync();
        await using (server)
        await using (client)
        {
            var accepting = context.AcceptAsync(server, remote: null, default);
            await client.WriteAsync(PartialHello);
            await Wait.UntilAsync(() => context.StartedHandshakes == 1);

            clock.Advance(context.Limits.Timeout);

            Assert.Equal(TlsFailure.Timeout, (await TlsEnd.FailureOfAsync(accepting, server))?.Reason);
            Assert.Equal(0, context.StartedHandshakes);
        }
    }

    [Fact]
    public async Task Handshake_is_skipped_if_the_client_has_already_given_up()
    {
        using var hello = new MemoryStream();
        await Assert.ThrowsAsync<IOException>(() => new SslStream(hello).AuthenticateAsClientAsync("localhost"));
        var (server, client) = await TlsEnd.PairAsync();
        await using (server)
        await using (client)
        {
            await client.WriteAsync(hello.ToArray());
            client.Socket.Shutdown(SocketShutdown.Send);

            var accepting = new TlsEnd(TlsEnd.Options(_ca.Node())).Context.AcceptAsync(server, remote: null, default);

            Assert.Equal(TlsFailure.Closed, (await TlsEnd.FailureOfAsync(accepting, server))?.Reason);
            Assert.Equal(0, await client.ReadAsync(new byte[1]));
        }
    }

    [Fact]
    public async Task New_handshake_evicts_a_stalled_one_when_the_limit_on_concurrent_handshakes_is_reached()
    {
        var end = new TlsEnd(TlsEnd.Options(_ca.Node()), TlsEnd.Patient with { StartedMax = 1 });
        var (server, client) = await TlsEnd.PairAsync();
        await using (server)
        await using (client)
        {
            var stalled = end.Context.AcceptAsync(server, remote: null, default);
            await client.WriteAsync(PartialHello);
            await Wait.UntilAsync(() => end.Context.StartedHandshakes == 1);

            Assert.Equal((null, null), await end.AcceptAsync(new TlsEnd(TlsEnd.Options(null, _ca))));
            Assert.Equal(TlsFailure.Overload, (await TlsEnd.FailureOfAsync(stalled, server))?.Reason);
        }
    }

    [Fact]
    public void Oldest_handshake_of_the_address_with_the_most_handshakes_is_evicted()
    {
        var pending = new EvictingLimit(max: 3);
        var (quiet, busy) = (IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"));

        var entries = Array.ConvertAll(
            [quiet, busy, busy, busy, busy], address => pending.Add(address, new CancellationTokenSource()));

        Assert.Equal([false, true, true, false, false], entries.Select(static entry => entry.IsEvicted));
    }

    [Fact]
    public void Oldest_handshake_is_evicted_if_all_addresses_have_equally_many()
    {
        var pending = new EvictingLimit(max: 2);

        var entries = Enumerable.Range(1, 4)
            .Select(host => pending.Add(IPAddress.Parse($"192.0.2.{host}"), new CancellationTokenSource())).ToArray();

        Assert.Equal([true, true, false, false], entries.Select(static entry => entry.IsEvicted));
    }

    [Fact]
    public async Task Handshakes_are_scheduled_round_robin_by_client_address()
    {
        var threads = new HandshakeThreads("test", count: 1);
        var order = new List<string>();
        using var queued = new ManualResetEventSlim();
        var steps = new List<Task> { RunAsync("192.0.2.9", queued.Wait) };
        foreach (var address in (string[])["192.0.2.1", "192.0.2.1", "192.0.2.1", "192.0.2.2"])
        {
            steps.Add(RunAsync(address, () => order.Add(address[^1..])));
        }

        queued.Set();
        await Task.WhenAll(steps);

        Assert.Equal(["1", "2", "1", "1"], order);

        async Task RunAsync(string address, Action step)
        {
            await threads.EnterAsync(IPAddress.Parse(address), isUnderway: false);
            step();
        }
    }

    [Fact]
    public async Task Health_probe_that_sends_nothing_is_not_logged_or_counted_as_a_failed_handshake()
    {
        var end = new TlsEnd(TlsEnd.Options(_ca.Node()));

        await Assert.ThrowsAsync<EndOfStreamException>(() => end.Context.AcceptAsync(Stream.Null, null, default));

        Assert.Empty(end.Log.Lines);
        Assert.Empty(end.Context.Failures.Counts);
    }

    [Fact]
    public async Task Handshake_does_not_run_on_the_thread_that_completes_a_socket_read()
    {
        var end = new TlsEnd(TlsEnd.Options(_ca.Node(), _ca));
        var (server, client) = await TlsEnd.PairAsync();
        await using (server)
        await using (client)
        {
            var handshakes = await Task.WhenAll(
                Task.Run(() => end.Context.AcceptAsync(new InlineCompletions(server), null, default)),
                Task.Run(() => end.Context.ConnectAsync(new InlineCompletions(client), "localhost", default)));

            Assert.All(handshakes, static tls => Assert.True(tls.IsMutuallyAuthenticated));
        }
    }

    [Fact]
    public async Task Handshakes_are_forbidden_outside_the_thread_pool_and_during_inline_request_handling()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(static () => Task.Run(static () =>
        {
            using var burst = Burst.Begin();
            HandshakeThreads.CheckNotInline();
        }));
        await Assert.ThrowsAsync<InvalidOperationException>(static () => Task.Factory.StartNew(
            HandshakeThreads.CheckNotInline, default, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    /// <summary>Completes reads inline on a thread outside the pool, as the I/O threads of a real node do.</summary>
    private sealed class InlineCompletions(Stream inner) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var completion = new TaskCompletionSource<int>();
            new Thread(() =>
            {
                var count = buffer.IsEmpty ? 0 : inner.Read(buffer.Span);
                using var burst = Burst.Begin();
                completion.SetResult(count);
            })
            { IsBackground = true }.Start();
            return new(completion.Task);
        }

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.WriteAsync(buffer, cancellationToken);
    }
}
