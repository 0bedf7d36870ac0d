using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Quorate.Client.Tests;

/// <summary>Forwards loopback connections to a node, with delay, limited bandwidth or a connection reset.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _closed = new();
    private int _steps;

    public Relay(string target)
    {
        _listener.Start();
        Endpoint = $"{_listener.LocalEndpoint}";
        _ = AcceptAsync(IPEndPoint.Parse(target));
    }

    public string Endpoint { get; }

    public TimeSpan RoundTrip { get; set; }

    /// <summary>The bandwidth of each direction of each connection.</summary>
    public double BytesPerSecond { get; set; } = double.PositiveInfinity;

    public int ChunkBytes { get; init; } = 16 * 1024;

    /// <summary>The step at which to reset. Each new connection is a step, and so is each chunk of data.</summary>
    public int ResetAt { get; set; }

    public int Steps => Volatile.Read(ref _steps);

    /// <summary>How many more connections to reset when the node sends anything but its first flight.</summary>
    public int ResetsAfterHandshake { get; set; }

    /// <summary>How many more connections to reset as soon as the client sends data.</summary>
    public int ResetsAtFirstRequest { get; set; }

    public bool HasReset => Steps >= ResetAt;

    public void Dispose()
    {
        _listener.Dispose();
        _closed.Cancel();
    }

    private bool TryStep() => Interlocked.Increment(ref _steps) != ResetAt;

    private async Task AcceptAsync(IPEndPoint target)
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptSocketAsync(), target);
        }
    }

    private async Task ForwardAsync(Socket accepted, IPEndPoint target)
    {
        using Socket client = accepted, node = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        (client.NoDelay, client.LingerState) = (true, new LingerOption(enable: true, seconds: 0));
        if (TryStep())
        {
            await node.ConnectAsync(target, _closed.Token);
            var requests = 0;
            await Task.WhenAny(
                CopyAsync(client, node, () => ++requests > 1 || ResetsAtFirstRequest-- <= 0),
                CopyAsync(node, client, () => requests < 2 || ResetsAfterHandshake-- <= 0));
        }
    }

    private async Task CopyAsync(Socket from, Socket to, Func<bool> mayPass)
    {
        var clock = Stopwatch.StartNew();
        var chunks = Channel.CreateUnbounded<(byte[] Data, TimeSpan Due)>();
        _ = ReceiveAsync().ContinueWith(_ => chunks.Writer.Complete(), TaskScheduler.Default);
        await foreach (var (data, due) in chunks.Reader.ReadAllAsync(_closed.Token))
        {
            await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (due - clock.Elapsed).Ticks)), _closed.Token);
            if (!TryStep() || !mayPass())
            {
                return;
            }

            await to.SendAsync(data, _closed.Token);
        }

        async Task ReceiveAsync()
        {
            var (buffer, busyUntil) = (new byte[ChunkBytes], 0.0);
            while (await from.ReceiveAsync(buffer, _closed.Token) is > 0 and var count)
            {
                busyUntil = Math.Max(busyUntil, clock.Elapsed.TotalSeconds) + (count / BytesPerSecond);
                chunks.Writer.TryWrite((buffer[..count], TimeSpan.FromSeconds(busyUntil) + (RoundTrip / 2)));
            }
        }
    }
}
