using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;

namespace Quorate.Node;

/// <summary>
/// A parsed <c>http://host:port</c>, <c>https://host:port</c>, <c>unix://path</c> or <c>unixs://path</c>. Validation,
/// listening and dialing all use this parser, so a URL that was accepted can be dialed. It never throws: a log may hold
/// URLs that an earlier version accepted.
/// </summary>
/// <param name="Host">
/// A name in its ASCII form, or an IP address without brackets. For a unix socket, the name that TLS verifies.
/// </param>
/// <param name="Port">The port; 0 for a unix socket.</param>
internal readonly record struct NodeUrl(string Host, int Port)
{
    /// <summary>The error message for a URL whose host is not a valid DNS name or IP address.</summary>
    public const string InvalidHost = "has a host that is neither an IP address nor a valid DNS name";

    private const int HostLengthMax = 253;
    private const int SocketPathBytesMax = 107;
    private const string Separator = "://";
    private const string DefaultPrefix = "http://";

    /// <summary>Whether connections use TLS.</summary>
    public bool IsTls { get; init; }

    /// <summary>
    /// The file of a unix socket, or null for TCP. As in etcd, it is everything after the scheme, so
    /// <c>unix://localhost:2379</c> is the file <c>localhost:2379</c> in the working directory.
    /// </summary>
    public string? SocketPath { get; init; }

    /// <summary>Whether the URL names a unix socket.</summary>
    [MemberNotNullWhen(true, nameof(SocketPath))]
    public bool IsUnix => SocketPath is not null;

    /// <summary><c>http</c>, <c>https</c>, <c>unix</c> or <c>unixs</c>.</summary>
    public string Scheme => IsUnix ? (IsTls ? "unixs" : "unix") : (IsTls ? "https" : "http");

    /// <summary>The URL without its scheme: <c>host:port</c>, or the socket path.</summary>
    public string Authority => SocketPath ?? $"{InBrackets(Host ?? "")}:{Port}";

    /// <summary>Whether the host stands for every address of a machine.</summary>
    public bool IsWildcard
    {
        get
        {
            if (IsUnix || !IPAddress.TryParse(Host, out var address))
            {
                return false;
            }

            var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
            return plain.Equals(IPAddress.Any) || plain.Equals(IPAddress.IPv6Any);
        }
    }

    /// <summary>Parses a URL, which must name its port.</summary>
    /// <returns>Null, or what is wrong, as the rest of a sentence that begins with the URL.</returns>
    public static string? Parse(string text, out NodeUrl url)
    {
        url = default;
        var scheme = SchemeOf(text);
        if (scheme is "unix" or "unixs")
        {
            return ParseSocket(WithoutScheme(text.Trim()), isTls: scheme == "unixs", out url);
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Host.Length == 0)
        {
            return "is not a valid URL (example: http://127.0.0.1:2379)";
        }

        if (uri.Scheme is not ("http" or "https"))
        {
            return "must start with http://, https://, unix:// or unixs://";
        }

        if (uri.PathAndQuery != "/" || uri.UserInfo.Length > 0)
        {
            return $"must have the form {uri.Scheme}://HOST:PORT";
        }

        if (!EndsWithPort(text))
        {
            return "must end with a port";
        }

        if (AsciiHostOf(uri) is not { } host)
        {
            return InvalidHost;
        }

        url = new NodeUrl(host, uri.Port) { IsTls = uri.Scheme == Uri.UriSchemeHttps };
        return null;
    }

    /// <summary>Parses a URL, which must name its port.</summary>
    public static bool TryParse(string text, out NodeUrl url) => Parse(text, out url) is null;

    /// <summary>Whether a URL's host is a wildcard. Most other URLs are recognized without being parsed.</summary>
    public static bool HasWildcard(string text) =>
        (text.Contains("//0", StringComparison.Ordinal) || text.Contains("//[", StringComparison.Ordinal))
        && TryParse(text, out var url) && url.IsWildcard;

    /// <summary>Returns the first host among the URLs that is not a wildcard, or null.</summary>
    internal static string? FindHost(IEnumerable<string> urls) => urls
        .Select(static text => TryParse(text, out var url) && !url.IsWildcard ? url.Host : null)
        .FirstOrDefault(static host => host is not null);

    /// <summary>Replaces a wildcard host, by default with loopback. Other URLs keep their exact text.</summary>
    public static string ReplaceWildcard(string text, string? host = null)
    {
        if (!TryParse(text, out var url) || !url.IsWildcard)
        {
            return text;
        }

        var replaced = url with { Host = host ?? "127.0.0.1" };
        return $"{replaced}";
    }

    /// <summary>Whether a URL has a TLS scheme, even if the rest of it is invalid.</summary>
    public static bool UsesTls(string text) => SchemeOf(text) is "https" or "unixs";

    /// <summary>Whether a URL has the scheme <c>http</c> or <c>https</c>, even if the rest of it is invalid.</summary>
    public static bool UsesTcp(string text) => SchemeOf(text) is "http" or "https";

    /// <summary>Whether the text starts with a scheme of any kind.</summary>
    public static bool HasScheme(string text) => text.Contains(Separator, StringComparison.Ordinal);

    /// <summary>Converts an address to a URL, without validating it. A bare <c>host:port</c> means HTTP.</summary>
    public static string FromAddress(string text)
    {
        var trimmed = text.Trim().TrimEnd('/');
        return HasScheme(trimmed) ? trimmed : DefaultPrefix + trimmed;
    }

    /// <summary>
    /// Like <see cref="FromAddress(string)"/>, but fills in the host of <c>:port</c> and <c>https://:port</c>.
    /// </summary>
    public static string FromAddress(string text, string defaultHost)
    {
        var url = FromAddress(text);
        var rest = WithoutScheme(url);
        return UsesTcp(url) && rest.StartsWith(':') ? url[..^rest.Length] + defaultHost + rest : url;
    }

    /// <summary>
    /// The reverse of <see cref="FromAddress(string)"/>: removes <c>http://</c>, but keeps any other scheme.
    /// </summary>
    public static string ToAddress(string url) => (SchemeOf(url) == "http" ? WithoutScheme(url) : url).TrimEnd('/');

    /// <summary>
    /// Converts a client URL to ASCII, for use in a <c>Location</c> header or an HTTP request. Returns null if it is
    /// not a valid HTTP or HTTPS URL. The URL may point to a proxy, so it may have a path and omit the port.
    /// </summary>
    public static string? ToRequestUrl(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https")
            || AsciiHostOf(uri) is not { } host)
        {
            return null;
        }

        return text.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? $"{uri.Scheme}://{InBrackets(host)}:{uri.Port}{uri.AbsolutePath.TrimEnd('/')}"
            : text;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Scheme}{Separator}{Authority}";

    private static string SchemeOf(string text) =>
        text[..Math.Max(0, text.IndexOf(Separator, StringComparison.Ordinal))].TrimStart().ToLowerInvariant();

    private static string WithoutScheme(string url) =>
        url[(url.IndexOf(Separator, StringComparison.Ordinal) + Separator.Length)..];

    // Parses a unix socket path without System.Uri. A file may be named "localhost:2379012", which Uri would read as a
    // host with an invalid port.
    private static string? ParseSocket(string rest, bool isTls, out NodeUrl url)
    {
        url = default;
        var path = rest.TrimEnd('/');
        if (path.Length == 0 || path.Any(static letter => letter is '?' or '#' || char.IsControl(letter)))
        {
            return "must name a socket file (example: unix:///run/quorate.sock)";
        }

        if (Encoding.UTF8.GetByteCount(path) > SocketPathBytesMax)
        {
            return $"has a socket path longer than {SocketPathBytesMax} bytes";
        }

        // A socket file named like "host:port", as in etcd's tests, supplies the host name for TLS verification.
        var file = path[(path.LastIndexOf('/') + 1)..];
        var host = file[..Math.Max(0, file.LastIndexOf(':'))].Trim('[', ']');
        var isHost = Ascii.IsValid(host) && Uri.CheckHostName(host) != UriHostNameType.Unknown;
        url = new NodeUrl(isHost ? host : "localhost", 0) { IsTls = isTls, SocketPath = path };
        return null;
    }

    private static string InBrackets(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    // Uri converts an international name only on demand, and throws then if the name breaks the IDN rules.
    private static string? AsciiHostOf(Uri uri)
    {
        try
        {
            var host = uri.IdnHost;
            return host.Length is > 0 and <= HostLengthMax && Ascii.IsValid(host) ? host : null;
        }
        catch (UriFormatException)
        {
            return null;
        }
    }

    // Checks the text for an explicit port. Uri would default to port 80, which is not a default port of any node.
    private static bool EndsWithPort(string text)
    {
        var trimmed = text.AsSpan().TrimEnd('/');
        var colon = trimmed.LastIndexOf(':');
        return colon > "https:".Length && colon + 1 < trimmed.Length
            && !trimmed[(colon + 1)..].ContainsAnyExceptInRange('0', '9');
    }
}
