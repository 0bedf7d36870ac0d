namespace Quorate.Load;

/// <summary>The workload and its duration.</summary>
internal sealed record LoadOptions
{
    /// <summary>Host and port of each node; the connections are spread over them in turn.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>The CA bundle that verifies https endpoints; null for the system's.</summary>
    public string? CaFile { get; init; }

    /// <summary>The client certificate for mutual TLS.</summary>
    public string? CertFile { get; init; }

    public string? KeyFile { get; init; }

    /// <summary>The auth token that is sent with every request.</summary>
    public string? Token { get; init; }

    /// <summary>The number of connections; 0 opens one for each outstanding request.</summary>
    public int Connections { get; init; }

    /// <summary>The number of requests in flight, over all connections.</summary>
    public int Outstanding { get; init; } = 64;

    public int Keys { get; init; } = 100_000;

    public int ValueBytes { get; init; } = 256;

    /// <summary>Whether every put creates a new key. Runs with different seeds use different keys.</summary>
    public bool IsDistinct { get; init; }

    /// <summary>The number of adjacent keys that each put writes in one transaction; 0 for a plain put.</summary>
    public int PutsEach { get; init; }

    /// <summary>The number of adjacent keys that each get reads.</summary>
    public int KeysEach { get; init; } = 1;

    /// <summary>The number of leases to renew, if the operation mix includes renewals.</summary>
    public int Leases { get; init; } = 1000;

    /// <summary>Whether renewals reuse their streams, as etcd's clients do, instead of opening one each.</summary>
    public bool KeepsStreamsOpen { get; init; }

    public required Mix Mix { get; init; }

    /// <summary>Whether to use etcd's gRPC API instead of the simple HTTP/1.1 API.</summary>
    public bool IsGrpc { get; init; }

    /// <summary>The number of watch streams during the measurement. Each has its own connection.</summary>
    public int WatchStreams { get; init; }

    /// <summary>The number of watchers per stream. Each watches all keys.</summary>
    public int WatchersEach { get; init; } = 1;

    public int Seconds { get; init; } = 10;

    /// <summary>The number of operations to run; 0 to run for a fixed time.</summary>
    public long Count { get; init; }

    /// <summary>Put every key once before the measured part.</summary>
    public bool Prefill { get; init; }

    /// <summary>The consistency level of the gets, as the API names it.</summary>
    public string Level { get; init; } = "default";

    /// <summary>How long to wait for outstanding responses at the end of the run.</summary>
    public int DrainSeconds { get; init; } = 10;

    /// <summary>Whether a connection pauses after an error response.</summary>
    public bool BacksOff { get; init; } = true;

    public ulong Seed { get; init; } = 1;

    public int KeysPerPut => Math.Max(1, PutsEach);

    public int ConnectionCount => Connections == 0 ? Outstanding : Math.Min(Connections, Outstanding);

    /// <summary>Returns an error message for each invalid option.</summary>
    public IEnumerable<string> Validate()
    {
        if (Endpoints.Count == 0 || Endpoints.Any(endpoint => !Endpoint.TryParse(endpoint, out _, out _)))
        {
            yield return "--endpoints takes host:port or https://host:port, separated by commas.";
        }

        if ((CaFile ?? CertFile) is not null && !Endpoints.Any(Endpoint.IsTls))
        {
            yield return "--cacert and --cert need https:// endpoints.";
        }

        if (CertFile is null != KeyFile is null)
        {
            yield return "--cert and --key must be given together.";
        }

        if (Token is not null && (Token.Length is 0 or > 8192 || Token.AsSpan().ContainsAnyExceptInRange('!', '~')))
        {
            yield return "--token must be 1 to 8192 printable ASCII characters.";
        }

        if (Outstanding is < 1 or > 65_536 || Connections is < 0 or > 65_536)
        {
            yield return "--outstanding is 1 to 65536, --connections 0 to 65536.";
        }

        if (Keys < 1 || Leases < 1 || ValueBytes is < 0 or > 1_500_000)
        {
            yield return "--keys and --leases are 1 or more, --value-bytes 0 to 1500000.";
        }

        if (!IsGrpc && (Mix.Has(OperationKind.Txn) || Mix.Has(OperationKind.Renew) || Mix.Has(OperationKind.Grant)))
        {
            yield return "txn, renew and grant need --grpc.";
        }

        // Lease renewal streams that stay open could reach the server's stream limit and block other operations.
        if (KeepsStreamsOpen && Mix.Kinds.Any(each => each.Kind != OperationKind.Renew && Mix.Has(each.Kind)))
        {
            yield return "--open-streams needs --mix renew=100.";
        }

        if (!IsGrpc && WatchStreams > 0)
        {
            yield return "--watch-streams takes --grpc.";
        }

        if (!IsGrpc && (IsDistinct || PutsEach != 0 || KeysEach != 1))
        {
            yield return "--distinct, --puts-each and --keys-each take --grpc.";
        }

        if (PutsEach is < 0 or > 128 || KeysEach < 1 || KeysEach > Math.Max(1, Keys))
        {
            yield return "--puts-each is 0 to 128, --keys-each 1 to --keys.";
        }

        if (WatchStreams is < 0 or > 10_000 || WatchersEach is < 1 or > 1000)
        {
            yield return "--watch-streams is 0 to 10000, --watchers-each 1 to 1000.";
        }

        if (Seconds < 1 || Count < 0)
        {
            yield return "--seconds is 1 or more, --count 0 or more.";
        }

        if (Level is not ("default" or "consistent" or "stale"))
        {
            yield return "--level is default, consistent or stale.";
        }
    }
}
