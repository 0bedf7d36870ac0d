namespace Quorate.Load;

/// <summary>What to do to a cluster, and for how long.</summary>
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

    /// <summary>How many connections; 0: as many as requests outstanding.</summary>
    public int Connections { get; init; }

    /// <summary>How many requests wait for an answer at any time, over all connections.</summary>
    public int Outstanding { get; init; } = 64;

    public int Keys { get; init; } = 100_000;

    public int ValueBytes { get; init; } = 256;

    /// <summary>Every put is of a key that is new, also to runs with other seeds.</summary>
    public bool IsDistinct { get; init; }

    /// <summary>A put is a transaction that puts so many neighbouring keys; 0: it is a plain put.</summary>
    public int PutsEach { get; init; }

    /// <summary>A get reads so many neighbouring keys.</summary>
    public int KeysEach { get; init; } = 1;

    /// <summary>The leases that are renewed, where the mix has renewals.</summary>
    public int Leases { get; init; } = 1000;

    public required Mix Mix { get; init; }

    /// <summary>By etcd's API over gRPC instead of the simple one over HTTP/1.1.</summary>
    public bool IsGrpc { get; init; }

    /// <summary>Streams that watch while the load is measured, each on a connection of its own.</summary>
    public int WatchStreams { get; init; }

    /// <summary>Watchers on each of them, of all keys each.</summary>
    public int WatchersEach { get; init; } = 1;

    public int Seconds { get; init; } = 10;

    /// <summary>Stop after so many operations instead of after a time; 0: by time.</summary>
    public long Count { get; init; }

    /// <summary>Put every key once before the measured part.</summary>
    public bool Prefill { get; init; }

    /// <summary>The level of the gets, as the API names it.</summary>
    public string Level { get; init; } = "default";

    /// <summary>How long answers are waited for when the time is over.</summary>
    public int DrainSeconds { get; init; } = 10;

    /// <summary>Whether a connection pauses after an error response.</summary>
    public bool BacksOff { get; init; } = true;

    public ulong Seed { get; init; } = 1;

    public int KeysPerPut => Math.Max(1, PutsEach);

    public int ConnectionCount => Connections == 0 ? Outstanding : Math.Min(Connections, Outstanding);

    /// <summary>All faults of these options, each a sentence.</summary>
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
