using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Handles the requests for one route and method.</summary>
/// <param name="http">The request.</param>
/// <param name="rest">The raw part of the path that matched the route's wildcard; empty if it has none.</param>
/// <param name="query">The query without its question mark.</param>
internal delegate Task RouteHandler(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query);

/// <summary>Finds a request's audit target in its URL. <c>rest</c> is null if the route has no wildcard.</summary>
internal delegate string? UrlTarget(string? rest, string query);

/// <summary>An HTTP method that a route supports, with its operation and its handler.</summary>
internal sealed record Verb(string Method, Operation Operation, RouteHandler Handler);

/// <summary>One resource of the HTTP API, with its path, its methods and its name in metrics.</summary>
/// <remarks>
/// In a path, <c>*</c> matches one segment, which may be empty, and <c>**</c> matches the rest. Every route supports
/// OPTIONS, and every route with GET supports HEAD (RFC 9110, 9.3.2).
/// </remarks>
internal sealed class Route
{
    private readonly Verb[] _verbs;
    private readonly string _head;
    private readonly string _tail;
    private readonly bool _isDeep;

    public Route(string name, string path, params Verb[] verbs)
    {
        var star = path.IndexOf('*', StringComparison.Ordinal);
        (Name, Path, _verbs) = (name, path, verbs);
        HasStar = star >= 0;
        _head = HasStar ? path[..star] : path;
        _tail = HasStar ? path[star..].TrimStart('*') : "";
        _isDeep = path.EndsWith("**", StringComparison.Ordinal);
        Allowed = string.Join(", ", [.. verbs.SelectMany(MethodsOf), HttpMethods.Options]);
    }

    public IReadOnlyList<Verb> Verbs => _verbs;

    /// <summary>The route's name in metrics.</summary>
    public string Name { get; }

    /// <summary>The latency histogram of the route's requests.</summary>
    public Durations Latency { get; } = new();

    public string Path { get; }

    /// <summary>Null if the route's URLs name no target.</summary>
    public UrlTarget? Target { get; init; }

    /// <summary>Whether the path contains a wildcard.</summary>
    public bool HasStar { get; }

    /// <summary>The supported methods, formatted for the <c>Allow</c> header.</summary>
    public string Allowed { get; }

    /// <summary>Matches a path against this route's wildcard pattern.</summary>
    public bool Matches(ReadOnlySpan<char> path, out ReadOnlySpan<char> rest)
    {
        rest = [];
        if (path.Length < _head.Length + _tail.Length
            || !path.StartsWith(_head, StringComparison.Ordinal)
            || !path.EndsWith(_tail, StringComparison.Ordinal))
        {
            return false;
        }

        var found = path[_head.Length..^_tail.Length];
        if (!_isDeep && found.Contains('/'))
        {
            return false;
        }

        rest = found;
        return true;
    }

    /// <summary>Finds the handler of a method; null if the route does not support it.</summary>
    public Verb? Find(string method)
    {
        var wanted = HttpMethods.IsHead(method) ? HttpMethods.Get : method;
        foreach (var verb in _verbs)
        {
            if (verb.Method.Equals(wanted, StringComparison.OrdinalIgnoreCase))
            {
                return verb;
            }
        }

        return null;
    }

    private static string[] MethodsOf(Verb verb) =>
        HttpMethods.IsGet(verb.Method) ? [verb.Method, HttpMethods.Head] : [verb.Method];
}
