using Quorate.Node;

namespace Quorate.Server;

/// <summary>Lists of URLs, separated by commas.</summary>
internal static class UrlList
{
    /// <summary>Parses comma-separated URLs. Returns an error message, or null if the list is valid.</summary>
    /// <remarks>Trailing slashes are dropped so as not to affect the cluster id, which is derived from URLs.</remarks>
    public static string? TryParse(string text, out IReadOnlyList<string> urls)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        urls = [.. parts.Select(part => part.TrimEnd('/')).Distinct()];
        return parts.Length == 0
            ? "lists no URL"
            : urls.Select(url => ListenUrl.Parse(url, out _)).FirstOrDefault(fault => fault is not null);
    }

    /// <summary>Whether the host is a wildcard such as 0.0.0.0, which others cannot connect to.</summary>
    public static bool IsWildcard(string url) => NodeUrl.HasWildcard(url);

    /// <summary>Whether two listeners would need the same socket file, or the same port of one host.</summary>
    public static bool Overlap(string left, string right) =>
        ListenUrl.Parse(left, out var one) is null && ListenUrl.Parse(right, out var other) is null
        && (one.IsUnix
            ? one.SocketPath == other.SocketPath
            : one.Port == other.Port && one.Port != 0
                && (one.IsWildcard || other.IsWildcard || one.Host == other.Host));

    /// <summary>Parses a URL that has been validated. An invalid one gives an empty host and port 0.</summary>
    public static NodeUrl Parsed(string url) => NodeUrl.TryParse(url, out var parsed) ? parsed : new NodeUrl("", 0);
}
