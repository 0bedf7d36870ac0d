using System.Globalization;
using System.Net;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// An address in the flags of raftdb and Permazen: <c>host:port</c>, <c>[::1]:port</c>, or <c>:port</c> for all local
/// addresses.
/// </summary>
internal readonly record struct HostPort(string Host, int Port)
{
    private const string Everywhere = "::";

    /// <summary>The address as a URL.</summary>
    public string Url => new NodeUrl(Host, Port).ToString();

    /// <summary>Parses an address.</summary>
    /// <returns>An error message, or null on success.</returns>
    public static string? Parse(string text, int? portWhereNone, out HostPort address)
    {
        var fault = portWhereNone is null
            ? $"'{text}' is not HOST:PORT or :PORT"
            : $"'{text}' is not HOST or HOST:PORT";
        address = default;
        var (host, port) = Split(text.Trim(), portWhereNone);
        if (port is not { } number)
        {
            return fault;
        }

        address = new HostPort(host.Length == 0 ? Everywhere : host, number);
        return ListenUrl.Parse(address.Url, out _) is null ? null : fault;
    }

    private static (string Host, int? Port) Split(string text, int? portWhereNone)
    {
        // An IPv6 address without brackets cannot include a port.
        if (text.Contains(':', StringComparison.Ordinal) && IPAddress.TryParse(text.Trim('[', ']'), out var literal))
        {
            return (literal.ToString(), portWhereNone);
        }

        var colon = text.LastIndexOf(':');
        if (colon < 0)
        {
            return (text, text.Length == 0 ? null : portWhereNone);
        }

        var isPort = ushort.TryParse(
            text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port);
        return (text[..colon].Trim('[', ']'), isPort ? port : null);
    }
}
