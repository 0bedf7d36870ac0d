using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>A name server on loopback that knows the SRV records of one name (RFC 1035, 4.1; RFC 2782).</summary>
internal sealed class NameServer : IDisposable
{
    private const int HeaderBytes = 12;
    private const int TypeAndClassBytes = 4;

    private readonly UdpClient _socket = new(new IPEndPoint(IPAddress.Loopback, 0));

    public NameServer(string name, params (string Host, int Port)[] records) =>
        _ = Task.Run(() => ServeAsync(Encode(name), records));

    public IPEndPoint EndPoint => (IPEndPoint)_socket.Client.LocalEndPoint!;

    public void Dispose() => _socket.Dispose();

    private static byte[] Encode(string name) =>
        [.. $"{name}.".Split('.').SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length))];

    // Encodes an answer: a pointer to the queried name, type SRV, class IN, TTL 0, and then the priority, weight, port
    // and target.
    private static byte[] Encode((string Host, int Port) record)
    {
        byte[] data = [0, 0, 0, 0, (byte)(record.Port >> 8), (byte)record.Port, .. Encode(record.Host)];
        return [0xc0, HeaderBytes, 0, 33, 0, 1, 0, 0, 0, 0, 0, (byte)data.Length, .. data];
    }

    private async Task ServeAsync(byte[] name, (string Host, int Port)[] records)
    {
        while (true)
        {
            var asked = await _socket.ReceiveAsync();
            var end = Array.IndexOf(asked.Buffer, (byte)0, HeaderBytes) + 1 + TypeAndClassBytes;
            var question = asked.Buffer[HeaderBytes..end];
            var found = question.AsSpan().StartsWith(name) ? records : [];
            byte[] answer =
            [
                .. asked.Buffer[..2], 0x81, 0x80, 0, 1, 0, (byte)found.Length, 0, 0, 0, 0, .. question,
                .. found.SelectMany(Encode),
            ];
            await _socket.SendAsync(answer, asked.RemoteEndPoint);
        }
    }
}
