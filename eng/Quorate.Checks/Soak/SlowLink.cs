using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Quorate.Checks;

/// <summary>
/// The link from one host to another, as a TCP relay that adds delay, limits the bandwidth and delivers data in pieces.
/// Its connections share the bandwidth of each direction.
/// </summary>
internal sealed class SlowLink(TimeSpan roundTrip, int seed) : IDisposable
{
    public const int NormalBytesPerSecond = 200_000_000 / 8;

    private const int PieceBytesMax = 32 << 10, PiecesInFlightMax = 512;
    private static readonly TimeSpan QueueTime = TimeSpan.FromMilliseconds(20), PieceGap = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _disposed = new();
    private readonly ConcurrentDictionary<Socket, Socket> _connections = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly TimeSpan[] _busyUntil = new TimeSpan[2];
    private readonly Random _seeds = new(seed);

    public TimeSpan RoundTrip { get; set; } = roundTrip;

    public int BytesPerSecond { get; set; } = NormalBytesPerSecond;

    /// <summary>While this is set, traffic stalls silently, as with an unplugged cable.</summary>
    public bool IsCut { get; set; }

    /// <summary>While this is set, a connection may be reset at the very moment that its client writes.</summary>
    public bool ResetsOnWrite { get; set; }

    /// <summary>Relays connections to the same port on 127.0.0.1, where they arrive from the source address.</summary>
    public void Listen(IPAddress address, int port, IPAddress source)
    {
        var listener = new TcpListener(address, port);
        listener.Start();
        _ = AcceptAsync();

        async Task AcceptAsync()
        {
            using (listener)
            {
                while (true)
                {
                    _ = RelayAsync(await listener.AcceptSocketAsync(_disposed.Token), port, source);
                }
            }
        }
    }

    /// <summary>Resets both ends of every connection, and drops the data in flight.</summary>
    public void Reset()
    {
        foreach (var (near, far) in _connections)
        {
            near.Close(timeout: 0);
            far.Close(timeout: 0);
        }
    }

    public void Dispose()
    {
        _disposed.Cancel();
        Reset();
    }

    // Any failure closes both sides; a relay has no other way to report it.
    private async Task RelayAsync(Socket accepted, int port, IPAddress source)
    {
        using var near = accepted;
        using var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
        _connections[near] = far;
        try
        {
            // Small buffers keep a backlog at the sender, where it would be on a real link.
            near.ReceiveBufferSize = far.ReceiveBufferSize = 4 * PieceBytesMax;
            near.NoDelay = far.NoDelay = true;
            far.Bind(new IPEndPoint(source, 0));
            await WaitUntilAsync(_clock.Elapsed + RoundTrip, closed.Token);
            await far.ConnectAsync(IPAddress.Loopback, port, closed.Token);
            await Task.WhenAny(CopyAsync(near, far, 0, closed.Token), CopyAsync(far, near, 1, closed.Token));
        }
        finally
        {
            _connections.TryRemove(near, out _);
            await closed.CancelAsync();
        }
    }

    private async Task CopyAsync(Socket from, Socket to, int direction, CancellationToken closed)
    {
        var inFlight = Channel.CreateBounded<Piece>(PiecesInFlightMax);
        _ = ReceiveAsync(from, inFlight.Writer, direction, closed);
        await foreach (var piece in inFlight.Reader.ReadAllAsync(closed))
        {
            await WaitUntilAsync(piece.Arrival, closed);
            await to.SendAsync(piece.Bytes, closed);
        }

        await WaitUntilAsync(TimeSpan.Zero, closed);
    }

    private async Task ReceiveAsync(Socket from, ChannelWriter<Piece> inFlight, int direction, CancellationToken closed)
    {
        var (buffer, random, sent) = (new byte[PieceBytesMax], ForkRandom(), _clock.Elapsed);
        try
        {
            while (await from.ReceiveAsync(buffer, closed) is var length and > 0)
            {
                // A write after a pause often begins a burst, such as a round of lease renewals.
                if (ResetsOnWrite && direction == 0 && (_clock.Elapsed - sent > Pause || random.Next(20) == 0))
                {
                    from.Close(timeout: 0);
                    return;
                }

                sent = ReserveBandwidth(direction, length);
                var (arrival, split) = (sent + (RoundTrip / 2), random.Next(4) == 0 ? random.Next(length) + 1 : length);
                await inFlight.WriteAsync(new Piece(buffer[..split], arrival), closed);
                if (split < length)
                {
                    await inFlight.WriteAsync(new Piece(buffer[split..length], arrival + PieceGap), closed);
                }

                await WaitUntilAsync(sent - QueueTime, closed);
            }
        }
        finally
        {
            inFlight.Complete();
        }
    }

    private Random ForkRandom()
    {
        lock (_seeds)
        {
            return new Random(_seeds.Next());
        }
    }

    // Returns when the last of these bytes leaves the sender.
    private TimeSpan ReserveBandwidth(int direction, int bytes)
    {
        lock (_busyUntil)
        {
            var start = TimeSpan.FromTicks(Math.Max(_clock.Elapsed.Ticks, _busyUntil[direction].Ticks));
            return _busyUntil[direction] = start + TimeSpan.FromSeconds((double)bytes / BytesPerSecond);
        }
    }

    private async ValueTask WaitUntilAsync(TimeSpan time, CancellationToken closed)
    {
        if (time - _clock.Elapsed is { Ticks: > 0 } delay)
        {
            await Task.Delay(delay, closed);
        }

        while (IsCut)
        {
            await Task.Delay(QueueTime, closed);
        }
    }

    private readonly record struct Piece(byte[] Bytes, TimeSpan Arrival);
}
