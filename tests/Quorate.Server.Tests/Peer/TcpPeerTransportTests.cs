using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;

namespace Quorate.Server.Tests.Peer;

public sealed class TcpPeerTransportTests
{
    [Fact]
    public async Task All_bytes_arrive_in_order_in_both_directions()
    {
        await using var transport = TcpParts.Bind();
        var (near, far, nearEnd, farEnd) = await PairAsync(transport);
        var sent = Enumerable.Range(0, 300_000).Select(static number => (byte)(number * 7)).ToArray();

        foreach (var piece in sent.Chunk(113))
        {
            Assert.True(nearEnd.TrySend(piece));
        }

        Assert.True(farEnd.TrySend(sent));

        Assert.Equal(sent, await far.ReadAsync(sent.Length));
        Assert.Equal(sent, await near.ReadAsync(sent.Length));
    }

    [FactNeeding(Needs.IPv6)]
    public async Task Member_that_listens_on_the_ipv4_wildcard_dials_ipv4_first()
    {
        var options = new TcpPeerOptions
        {
            ListenUrls = ["http://0.0.0.0:0"],
            Time = new FakeTimeProvider(),
            Resolve = static (_, _) => Task.FromResult<IPAddress[]>([IPAddress.IPv6Loopback, IPAddress.Loopback]),
        };
        var source = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var transport = TcpPeerTransport.Bind(options, NullLogger.Instance);
        transport.Listen(connection =>
        {
            source.SetResult(connection.Remote);
            return null;
        });

        transport.Dial($"http://peer.invalid:{transport.BoundTo[0].Port}", new Recorder());

        Assert.StartsWith("127.0.0.1:", await source.Task.WaitAsync(TcpParts.Patience));
    }

    [Fact]
    public async Task Exception_while_dialing_fails_that_connection_but_not_the_transport()
    {
        var options = new TcpPeerOptions
        {
            ListenUrls = [],
            Resolve = static (_, _) => throw new InvalidOperationException("broken"),
        };
        await using var transport = TcpPeerTransport.Bind(options, NullLogger.Instance);
        var handler = new Recorder();

        transport.Dial("http://bücher.invalid:2380", handler);

        Assert.Equal((false, "DNS lookup of xn--bcher-kva.invalid failed: broken"), await handler.WhenClosed);
        Assert.False(transport.Failed.IsCompleted);
    }

    [Fact]
    public async Task Lookup_that_outlasts_a_dial_serves_later_dials_while_DNS_is_down()
    {
        TaskCompletionSource<IPAddress[]> slow = new(), never = new();
        var (lookups, clock) = (0, new FakeTimeProvider());
        var options = new TcpPeerOptions
        {
            ListenUrls = ["http://127.0.0.1:0"],
            DialTimeout = TimeSpan.FromSeconds(15),
            Time = clock,
            Resolve = (_, token) => (Interlocked.Increment(ref lookups) == 1 ? slow : never).Task.WaitAsync(token),
        };
        await using var transport = TcpPeerTransport.Bind(options, NullLogger.Instance);
        var (url, first, accepted) = ($"http://peer.invalid:{transport.BoundTo[0].Port}", new Recorder(), 0);
        transport.Listen(_ =>
        {
            Interlocked.Increment(ref accepted);
            return new Recorder();
        });

        transport.Dial(url, first);
        var closed = first.WhenClosed;
        await Wait.UntilAsync(() => Volatile.Read(ref lookups) == 1);
        clock.Advance(options.DialTimeout);
        await RunClockUntilAsync(() => closed.IsCompleted);
        Assert.Equal((false, "DNS lookup of peer.invalid timed out"), await closed);
        slow.SetResult([IPAddress.Loopback]);

        for (var dials = 1; dials <= 2; dials++)
        {
            transport.Dial(url, new Recorder());
            await RunClockUntilAsync(() => Volatile.Read(ref accepted) == dials);
        }

        // A dial creates its timers on another thread, so a single Advance could come too early.
        Task RunClockUntilAsync(Func<bool> condition) => Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(20));
            return condition();
        });
    }

    [Fact]
    public async Task Round_trip_time_is_measured_on_linux()
    {
        await using var transport = TcpParts.Bind();
        var (_, far, nearEnd, _) = await PairAsync(transport);
        Assert.True(nearEnd.TrySend(new byte[10]));
        await far.ReadAsync(10);

        Assert.Equal(OperatingSystem.IsLinux(), nearEnd.RoundTrip < TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task Bytes_that_the_handler_did_not_consume_are_passed_to_it_again_when_more_arrive()
    {
        await using var transport = TcpParts.Bind();
        var far = new Recorder { Uses = static count => count < 1_000_000 ? 0 : 1_000_000 };
        var (_, _, nearEnd, _) = await PairAsync(transport, far);
        var sent = new byte[2_000_000];
        new Random(5).NextBytes(sent);

        Assert.True(nearEnd.TrySend(sent));

        Assert.Equal(sent, await far.ReadAsync(sent.Length));
    }

    [Fact]
    public async Task Connection_closes_when_unconsumed_input_fills_the_receive_buffer()
    {
        await using var transport = TcpParts.Bind(inputBytesMax: 128 * 1024);
        var far = new Recorder { Uses = static _ => 0 };
        var (_, _, nearEnd, _) = await PairAsync(transport, far);

        nearEnd.TrySend(new byte[300_000]);

        Assert.Contains("receive buffer limit", (await far.WhenClosed).Why);
    }

    [Fact]
    public async Task Output_to_a_slow_reader_is_bounded_and_sends_are_never_partial()
    {
        await using var transport = TcpParts.Bind(outputBytesMax: 1_000_000);
        var accepted = new TaskCompletionSource<IPeerConnection>();
        var handler = new Recorder();
        transport.Listen(connection =>
        {
            accepted.SetResult(connection);
            return handler;
        });
        using var reader = await TcpParts.ConnectAsync(transport);
        var connection = await accepted.Task.WaitAsync(TcpParts.Patience);

        var taken = 0;
        while (connection.TrySend(new byte[100_000]))
        {
            taken++;
            Assert.True(taken < 10_000, "the output has a bound");
        }

        Assert.False(connection.TrySend(new byte[1_000_001]));
        var left = taken * 100_000L;
        var room = new byte[100_000];
        while (left > 0)
        {
            left -= await reader.ReceiveAsync(room, SocketFlags.None);
        }

        Assert.Equal(0, left);
    }

    [Fact]
    public async Task Closed_connection_rejects_sends_and_notifies_both_ends_once()
    {
        await using var transport = TcpParts.Bind();
        var (near, far, nearEnd, _) = await PairAsync(transport);

        nearEnd.Close();
        nearEnd.Close();

        Assert.False(nearEnd.TrySend("x"u8));
        Assert.False((await near.WhenClosed).Refused);
        Assert.False((await far.WhenClosed).Refused);
    }

    [Fact]
    public async Task Last_bytes_before_a_close_arrive()
    {
        await using var transport = TcpParts.Bind();
        var (_, far, nearEnd, _) = await PairAsync(transport);

        nearEnd.TrySend("good bye"u8);
        nearEnd.Close();

        Assert.Equal("good bye"u8.ToArray(), await far.ReadAsync(8));
    }

    [Fact]
    public async Task Close_completes_even_if_the_peer_never_closes()
    {
        await using var transport = TcpParts.Bind();
        var accepted = new TaskCompletionSource<IPeerConnection>();
        var handler = new Recorder();
        transport.Listen(connection =>
        {
            accepted.SetResult(connection);
            return handler;
        });
        using var stubborn = await TcpParts.ConnectAsync(transport);

        (await accepted.Task.WaitAsync(TcpParts.Patience)).Close();

        await handler.WhenClosed;
    }

    [Fact]
    public async Task Dial_to_a_closed_port_is_refused()
    {
        var url = $"http://{Ports.TakeAddress()}";
        await using var transport = TcpParts.Bind();
        var handler = new Recorder();

        transport.Dial(url, handler);

        Assert.True((await handler.WhenClosed).Refused);
    }

    [Theory]
    [InlineData("not a url")]
    [InlineData("https://CLOSED")]
    [InlineData("http://no-such-host.invalid:2380")]
    public async Task Dial_to_an_invalid_url_fails_but_is_not_reported_as_connection_refused(string url)
    {
        await using var transport = TcpParts.Bind();
        var handler = new Recorder();

        transport.Dial(url.Replace("CLOSED", Ports.TakeAddress()), handler);

        var (refused, why) = await handler.WhenClosed;
        Assert.False(refused);
        Assert.NotEmpty(why);
    }

    [Theory]
    [InlineData("http://[::1]:0", "http://[::1]")]
    [InlineData("http://[::]:0", "http://127.0.0.1")]
    [InlineData("http://0.0.0.0:0", "http://localhost")]
    public async Task Listener_accepts_ipv4_and_ipv6(string listen, string dial)
    {
        if (!Needs.HasIPv6Loopback() && listen.Contains("[::1]"))
        {
            Assert.Throws<IOException>(() => TcpParts.Bind(listen));
            return;
        }

        await using var transport = TcpParts.Bind(listen);
        var (near, far) = (new Recorder(), new Recorder());
        transport.Listen(_ => far);

        transport.Dial($"{dial}:{transport.BoundTo[0].Port}", near);
        (await near.WhenConnected).TrySend("hello"u8);

        Assert.Equal("hello"u8.ToArray(), await far.ReadAsync(5));
    }

    [Fact]
    public async Task Error_names_the_port_that_is_in_use()
    {
        await using var transport = TcpParts.Bind();
        transport.Listen(static _ => null);
        var url = TcpParts.UrlOf(transport);

        var exception = Assert.Throws<IOException>(() => TcpParts.Bind(url));

        Assert.Contains(url, exception.Message);
    }

    [Fact]
    public void Bind_throws_an_error_that_names_each_invalid_setting()
    {
        var exception = Assert.Throws<ArgumentException>(() => TcpParts.Bind("here", outputBytesMax: 0));

        Assert.Contains("listen peer URL 'here' is not a valid URL", exception.Message);
        Assert.Contains("OutputBytesMax", exception.Message);
    }

    [Fact]
    public async Task Incoming_connections_over_the_limit_are_closed_immediately()
    {
        await using var transport = TcpParts.Bind(acceptedMax: 2);
        transport.Listen(static _ => new Recorder());
        using var one = await TcpParts.ConnectAsync(transport);
        using var two = await TcpParts.ConnectAsync(transport);

        using var three = await TcpParts.ConnectAsync(transport);
        await TcpParts.WhenEndedAsync(three);

        Assert.True(one.Connected);
        Assert.True(two.Connected);
    }

    [Fact]
    public async Task Closed_connection_no_longer_counts_toward_the_connection_limit()
    {
        await using var transport = TcpParts.Bind(acceptedMax: 1);
        var ends = new Queue<Recorder>(Enumerable.Range(0, 5).Select(static _ => new Recorder()));
        var waiting = ends.ToArray();
        transport.Listen(_ => ends.Dequeue());

        foreach (var far in waiting)
        {
            using var socket = await TcpParts.ConnectAsync(transport);
            socket.Shutdown(SocketShutdown.Both);
            await far.WhenClosed;
        }

        Assert.Empty(ends);
    }

    [Fact]
    public async Task Invariant_violation_in_a_handler_fails_the_transport()
    {
        var transport = TcpParts.Bind();
        transport.Listen(static _ => new Recorder { Uses = static count => count + 1 });
        using var socket = await TcpParts.ConnectAsync(transport);

        await socket.SendAsync(new byte[10], SocketFlags.None);

        await Assert.ThrowsAnyAsync<Exception>(() => transport.Failed.WaitAsync(TcpParts.Patience));
        await transport.DisposeAsync();
    }

    [Fact]
    public async Task Disposing_the_transport_closes_its_connections()
    {
        var transport = TcpParts.Bind();
        var (near, far, nearEnd, _) = await PairAsync(transport);

        await transport.DisposeAsync().AsTask().WaitAsync(TcpParts.Patience);

        await near.WhenClosed;
        await far.WhenClosed;
        Assert.False(nearEnd.TrySend("x"u8));
        Assert.False(transport.Failed.IsCompleted);
    }

    private static async Task<(Recorder Near, Recorder Far, IPeerConnection NearEnd, IPeerConnection FarEnd)> PairAsync(
        TcpPeerTransport transport, Recorder? far = null)
    {
        far ??= new Recorder();
        var near = new Recorder();
        var accepted = new TaskCompletionSource<IPeerConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        transport.Listen(connection =>
        {
            accepted.SetResult(connection);
            return far;
        });
        transport.Dial($"http://{IPAddress.Loopback}:{transport.BoundTo[0].Port}", near);
        return (near, far, await near.WhenConnected, await accepted.Task.WaitAsync(TcpParts.Patience));
    }
}
