using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Client.Tests.Nodes;

/// <summary>Accepts an HTTP/2 call and disconnects, which leaves its outcome unknown.</summary>
internal sealed class BreakingListener : IAsyncDisposable
{
    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const byte HeadersFrame = 1;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Task _breaking;
    private int _broken;

    public BreakingListener()
    {
        _listener.Start();
        _breaking = BreakAsync();
    }

    public string Endpoint => $"{_listener.LocalEndpoint}";

    /// <summary>The number of calls received.</summary>
    public int Broken => Volatile.Read(ref _broken);

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _breaking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task BreakAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            await using var stream = client.GetStream();
            await stream.ReadExactlyAsync(new byte[PrefaceBytes]);
            var header = new byte[FrameHeaderBytes];
            do
            {
                await stream.ReadExactlyAsync(header);
                await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(header) >> 8]);
            }
            while (header[3] != HeadersFrame);

            Interlocked.Increment(ref _broken);
        }
    }
}
