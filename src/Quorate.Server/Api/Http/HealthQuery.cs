namespace Quorate.Server.Api.Http;

/// <summary>etcd's query parameters for health checks. As in etcd, unknown ones are ignored.</summary>
internal sealed class HealthQuery
{
    private readonly HashSet<string> _excluded = new(StringComparer.Ordinal);

    /// <summary>List every check.</summary>
    public bool Verbose { get; private set; }

    /// <summary>Whether the health check skips its linearizable read, which needs a quorum.</summary>
    public bool Serializable { get; private set; }

    public static HealthQuery Parse(ReadOnlySpan<char> query)
    {
        var parsed = new HealthQuery();
        foreach (var range in query.Split('&'))
        {
            var part = query[range];
            var equals = part.IndexOf('=');
            var value = equals < 0 ? [] : part[(equals + 1)..];
            switch (equals < 0 ? part : part[..equals])
            {
                case "verbose":
                    parsed.Verbose = true;
                    break;
                case "serializable":
                    parsed.Serializable = value.Equals("true", StringComparison.OrdinalIgnoreCase);
                    break;
                case "exclude":
                    parsed._excluded.Add(value.ToString());
                    break;
            }
        }

        return parsed;
    }

    /// <summary>Whether the caller has excluded a check.</summary>
    public bool Excludes(string check) => _excluded.Contains(check);
}
