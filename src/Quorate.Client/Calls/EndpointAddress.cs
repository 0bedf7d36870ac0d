namespace Quorate.Client.Calls;

/// <summary>A parsed endpoint address. The client and the command line parse all endpoints through this type.</summary>
/// <param name="Url">The base URL of requests. Its scheme is http or https, also for a Unix socket.</param>
/// <param name="SocketPath">The path of the Unix socket; null for TCP.</param>
internal sealed record EndpointAddress(Uri Url, string? SocketPath = null)
{
    private const int DefaultPort = 2379;

    public bool IsTls => Url.Scheme == Uri.UriSchemeHttps;

    public string HostAndPort => $"{Url.Host}:{Url.Port}";

    /// <summary>Whether traffic crosses a network unencrypted.</summary>
    public bool IsExposed => !IsTls && SocketPath is null;

    /// <summary>Parses <c>host</c>, <c>host:port</c>, or an http, https, unix or unixs URL.</summary>
    /// <param name="text">The endpoint.</param>
    /// <param name="defaultsToTls">Whether an endpoint without a scheme uses TLS.</param>
    /// <exception cref="ArgumentException">The text has none of these forms.</exception>
    public static EndpointAddress Parse(string text, bool defaultsToTls = false)
    {
        ArgumentNullException.ThrowIfNull(text);
        return TryParse(text, defaultsToTls, out var error) ?? throw new ArgumentException(error, nameof(text));
    }

    /// <summary>Returns the address of a redirect's target, or null if it is not an http or https URL.</summary>
    public static EndpointAddress? OfRedirect(Uri to) => to.Scheme is "http" or "https"
        ? TryParse($"{to.Scheme}://{to.Host}:{to.Port}", defaultsToTls: false, out _)
        : null;

    /// <summary>Like <see cref="Parse"/>, but returns null and the reason if the text is invalid.</summary>
    public static EndpointAddress? TryParse(string text, bool defaultsToTls, out string error)
    {
        var address = ParseSocketOrTcp(text, defaultsToTls);
        if (address is not null)
        {
            error = "";
            return address;
        }

        // The text before an @ may hold a password, so the error hides it.
        var at = text.LastIndexOf('@');
        error = at >= 0
            ? $"'***{text[at..]}' is not a valid endpoint; pass the user name and password separately"
            : $"'{text}' is not a valid endpoint; use host:port, http://host:port, https://host:port or unix://path";
        return null;
    }

    /// <summary>The canonical name: <c>host:port</c> if that is unambiguous, and otherwise a URL.</summary>
    public string ToName(bool defaultsToTls) =>
        SocketPath is not null ? $"{(IsTls ? "unixs" : "unix")}://{SocketPath}"
        : IsTls || defaultsToTls ? $"{Url.Scheme}://{HostAndPort}"
        : HostAndPort;

    private static EndpointAddress? ParseSocketOrTcp(string text, bool defaultsToTls)
    {
        // A number after the colon is a port, so "unix:2379" names the host "unix" and not a socket.
        if (text.Split(':', 2) is not [var scheme, var rest] || ushort.TryParse(rest, out _))
        {
            return ParseTcp(text, defaultsToTls);
        }

        return scheme.ToLowerInvariant() switch
        {
            "unix" => ParseSocket(rest, isTls: false),
            "unixs" => ParseSocket(rest, isTls: true),
            _ => ParseTcp(text, defaultsToTls),
        };
    }

    private static EndpointAddress? ParseTcp(string text, bool defaultsToTls)
    {
        var defaultScheme = defaultsToTls ? "https" : "http";
        var full = text.Contains("://", StringComparison.Ordinal) ? text : $"{defaultScheme}://{text}";
        if (!Uri.TryCreate(full, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            return null;
        }

        var isOnlyHostAndPort = url.PathAndQuery == "/" && url.UserInfo.Length == 0 && HasHost(url);
        if (!isOnlyHostAndPort)
        {
            return null;
        }

        // If the text has no port, use Quorate's default port instead of the 80 or 443 that Uri fills in.
        var hasPort = !url.IsDefaultPort || text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal);
        return new(hasPort ? url : new UriBuilder(url) { Port = DefaultPort }.Uri);
    }

    // As in etcd, if the socket file is named host:port, the server's certificate is verified against that host.
    private static EndpointAddress? ParseSocket(string rest, bool isTls)
    {
        var path = rest.StartsWith("//", StringComparison.Ordinal) ? rest[2..] : rest;
        var file = Path.GetFileName(path);
        var colon = file.LastIndexOf(':');
        var host = colon > 0 ? ParseTcp(file[..colon], isTls) : null;
        if (file.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
        {
            return null;
        }

        host ??= ParseTcp("localhost", isTls)!;
        return host with { SocketPath = path };
    }

    // Uri does not validate an internationalized host name until IdnHost is read, so read it here to fail early.
    private static bool HasHost(Uri url)
    {
        try
        {
            return url.IdnHost.Length > 0;
        }
        catch (UriFormatException)
        {
            return false;
        }
    }
}
