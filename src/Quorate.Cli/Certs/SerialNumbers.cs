using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Cli.Certs;

/// <summary>
/// Creates certificate serial numbers. Renewing a certificate keeps its key, so revoking it must also revoke the
/// certificates that it replaced. Their serial numbers can be computed from the renewed certificate's, which consists
/// of a marker, the first certificate's random serial number, and the renewal count.
/// </summary>
internal static class SerialNumbers
{
    private const int RandomBytes = 16;

    private static ReadOnlySpan<byte> Marker => "QR"u8;

    public static byte[] New() => RandomNumberGenerator.GetBytes(RandomBytes);

    /// <summary>The serial number for the renewal of a certificate.</summary>
    public static byte[] After(X509Certificate2 replaced) =>
        Parse(replaced) is ({ Length: <= RandomBytes } first, < ushort.MaxValue and var renewals)
            ? Renewal(first, renewals + 1)
            : New();

    /// <summary>The serial numbers of a certificate and of all that it replaced, as DER integers.</summary>
    public static IEnumerable<byte[]> UpTo(X509Certificate2 certificate)
    {
        var (first, renewals) = Parse(certificate);
        return Enumerable.Range(1, renewals).Select(count => Renewal(first, count))
            .Prepend(first is [< 0x80, ..] ? first : [0, .. first]);
    }

    private static (byte[] First, int Renewals) Parse(X509Certificate2 certificate)
    {
        var serial = certificate.SerialNumberBytes.Span;
        return serial.Length == Marker.Length + RandomBytes + sizeof(ushort) && serial.StartsWith(Marker)
            ? ([.. serial[Marker.Length..^2].TrimStart((byte)0)], BinaryPrimitives.ReadUInt16BigEndian(serial[^2..]))
            : ([.. serial.TrimStart((byte)0)], 0);
    }

    private static byte[] Renewal(byte[] first, int count) =>
        [.. Marker, .. new byte[RandomBytes - first.Length], .. first, (byte)(count >> 8), (byte)count];
}
