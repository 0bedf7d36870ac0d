using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>
/// A TUN device that returns each IP packet after a delay, with its addresses swapped. A connection to
/// <see cref="Far"/> thus reaches the same port of <see cref="Near"/>, and TCP sees the whole round trip. It lasts
/// until the process exits.
/// </summary>
internal static class DelayedLink
{
    public const string Near = "192.0.2.1", Far = "192.0.2.2";

    // Jumbo frames keep the relay's share of the CPU small.
    private const int Mtu = 9000, PacketsMax = 20_000;
    private const string Device = "delay0";
    private const uint TunSetInterface = 0x400454CA;
    private const short TunWithoutPacketInfo = 0x1001;
    private static readonly BlockingCollection<(long ReadAt, byte[] Bytes)> Packets = new(PacketsMax);

    /// <summary>The delay of a packet and its response together.</summary>
    public static TimeSpan RoundTrip { get; set; }

    /// <summary>Creates the device. Call it once, in a new network namespace.</summary>
    public static async Task StartAsync()
    {
        var tun = new FileStream("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0);
        var request = new byte[40];
        Encoding.ASCII.GetBytes(Device, request);
        BitConverter.TryWriteBytes(request.AsSpan(16), TunWithoutPacketInfo);
        if (Ioctl(tun.SafeFileHandle, TunSetInterface, request) < 0)
        {
            throw new Win32Exception();
        }

        await Checkout.RunAsync("ip", "link", "set", "lo", "up");
        await Checkout.RunAsync("ip", "address", "add", $"{Near}/24", "dev", Device);
        await Checkout.RunAsync("ip", "link", "set", Device, "mtu", $"{Mtu}", "txqueuelen", $"{PacketsMax}", "up");
        new Thread(() => Receive(tun)) { IsBackground = true }.Start();
        new Thread(() => Send(tun)) { IsBackground = true }.Start();
    }

    private static void Receive(FileStream tun)
    {
        var buffer = new byte[Mtu];
        while (tun.Read(buffer) is > 0 and var length)
        {
            if (buffer[0] >> 4 == 4)
            {
                // Swapping the IPv4 source and destination changes no checksum.
                MemoryMarshal.Cast<byte, uint>(buffer.AsSpan(12, 8)).Reverse();
                Packets.Add((Stopwatch.GetTimestamp(), buffer[..length]));
            }
        }
    }

    private static void Send(FileStream tun)
    {
        foreach (var (readAt, bytes) in Packets.GetConsumingEnumerable())
        {
            while ((RoundTrip / 2) - Stopwatch.GetElapsedTime(readAt) is { Ticks: > 0 } left)
            {
                _ = SleepMicroseconds((uint)left.TotalMicroseconds);
            }

            tun.Write(bytes);
        }
    }

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Ioctl(SafeHandle file, nuint request, byte[] argument);

    [DllImport("libc", EntryPoint = "usleep")]
    private static extern int SleepMicroseconds(uint microseconds);
}
