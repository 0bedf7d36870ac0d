using System.Buffers;
using System.Globalization;

namespace Quorate.Server.Transport.Http2;

/// <summary>The headers of a request that is well-formed (RFC 9113, 8.2 and 8.3).</summary>
internal sealed class RequestHead
{
    private static readonly SearchValues<char> InNames =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~");

    private string? _method;
    private string? _scheme;
    private string? _target;

    public string Method => _method!;

    /// <summary>Path and query.</summary>
    public string Target => _target!;

    /// <summary>
    /// The <c>:authority</c> header. It is not validated, because etcd 3.4 clients put a whole URL in it.
    /// </summary>
    public string? Authority { get; private set; }

    /// <summary>The headers other than pseudo-headers.</summary>
    public HeaderField[] Fields { get; private set; } = [];

    public long? ContentLength { get; private set; }

    /// <summary>The total HPACK size of all fields.</summary>
    public int Size { get; private set; }

    /// <summary>The share of the memory budget that this request's stream counts against.</summary>
    public MemoryUse Use { get; private set; }

    /// <summary>
    /// What the fast path has parsed from these headers. Requests share a head if they repeat the same header block on
    /// the same connection.
    /// </summary>
    public object? Parsed { get; set; }

    /// <summary>Whether the request is a health probe or asks for metrics.</summary>
    public bool IsMonitoring => MonitoringPaths.Contains(Target.AsSpan(0, PathLength(Target)));

    /// <summary>Validates the fields of a header block; null if they are malformed.</summary>
    public static RequestHead? Of(ReadOnlySpan<HeaderField> fields)
    {
        var (head, pseudo) = (new RequestHead(), 0);
        for (var at = 0; at < fields.Length; at++)
        {
            var field = fields[at];
            var isGood = field.Name.StartsWith(':') ? pseudo++ == at && head.TryTakePseudo(field) : head.TryTake(field);
            if (!isGood || field.Value.AsSpan().ContainsAny('\0', '\r', '\n'))
            {
                return null;
            }

            head.Size += field.Size;
        }

        head.Fields = fields[pseudo..].ToArray();
        head.Use = IsWatch(head._target) ? MemoryUse.Watches : MemoryUse.Calls;
        return head is { _method.Length: > 0, _scheme: not null, _target: ['/', ..] or "*" } ? head : null;
    }

    /// <summary>Returns the value of the first header with this name, or null.</summary>
    public string? Find(string name)
    {
        foreach (var field in Fields)
        {
            if (field.Name == name)
            {
                return field.Value;
            }
        }

        return null;
    }

    private static int PathLength(ReadOnlySpan<char> target) =>
        target.IndexOf('?') is var query and >= 0 ? query : target.Length;

    private static bool IsWatch(ReadOnlySpan<char> target) => target[..PathLength(target)]
        is "/etcdserverpb.Watch/Watch" or "/watch" or "/v3/watch" or "/v3beta/watch" or "/v3alpha/watch";

    private bool TryTakePseudo(HeaderField field)
    {
        switch (field.Name)
        {
            case ":method" when _method is null:
                _method = field.Value;
                break;
            case ":scheme" when _scheme is null:
                _scheme = field.Value;
                break;
            case ":path" when _target is null:
                _target = field.Value;
                break;
            case ":authority" when Authority is null:
                Authority = field.Value;
                break;
            default:
                return false;
        }

        return !field.Value.AsSpan().ContainsAnyExceptInRange('!', '~');
    }

    private bool TryTake(HeaderField field)
    {
        if (field.Name != "content-length")
        {
            return field.Name.Length > 0 && !field.Name.AsSpan().ContainsAnyExcept(InNames) && !field.IsOfHttp1;
        }

        var isFirst = ContentLength is null;
        var isNumber = long.TryParse(field.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var length);
        ContentLength = length;
        return isFirst && isNumber;
    }
}
