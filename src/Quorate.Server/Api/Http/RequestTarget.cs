namespace Quorate.Server.Api.Http;

/// <summary>The raw path and query of a request, without decoding or removal of dot segments.</summary>
/// <remarks>
/// ASP.NET's decoded path is unsuitable for keys. It decodes everything except <c>%2F</c> and normalizes
/// <c>/a/../b</c>, so different keys would collide.
/// </remarks>
internal readonly ref struct RequestTarget
{
    private RequestTarget(ReadOnlySpan<char> path, ReadOnlySpan<char> query)
    {
        Path = path;
        Query = query;
    }

    /// <summary>The path, percent-encoded; starts with a slash.</summary>
    public ReadOnlySpan<char> Path { get; }

    /// <summary>The query without its question mark; may be empty.</summary>
    public ReadOnlySpan<char> Query { get; }

    /// <summary>Parses a request target in origin form or absolute form (RFC 9112, 3.2).</summary>
    /// <returns>False for the forms that name no resource: <c>*</c> and <c>host:port</c>.</returns>
    public static bool TryParse(ReadOnlySpan<char> target, out RequestTarget parsed)
    {
        parsed = default;
        var rest = target;
        if (rest.IsEmpty || rest[0] != '/')
        {
            var scheme = rest.IndexOf("://", StringComparison.Ordinal);
            if (scheme <= 0)
            {
                return false;
            }

            rest = rest[(scheme + 3)..];
            var end = rest.IndexOfAny('/', '?');
            rest = end < 0 ? [] : rest[end..];
        }

        var question = rest.IndexOf('?');
        var path = question < 0 ? rest : rest[..question];
        var query = question < 0 ? [] : rest[(question + 1)..];
        parsed = new RequestTarget(path.IsEmpty ? "/" : path, query);
        return true;
    }
}
