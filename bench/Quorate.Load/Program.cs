using System.CommandLine;
using System.Security.Cryptography;
using Quorate.Load;

// Responses are handled inline on the socket threads, for which half of the processors are enough.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", $"{(Environment.ProcessorCount + 1) / 2}");

var endpoints = new Option<string>("--endpoints")
{
    Description = "host:port or https://host:port of each node, separated by commas; connections are spread over them",
    DefaultValueFactory = _ => "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379",
};
var caFile = new Option<string>("--cacert") { Description = "CA bundle that verifies https endpoints" };
var certFile = new Option<string>("--cert") { Description = "client certificate for mutual TLS" };
var keyFile = new Option<string>("--key") { Description = "private key of the client certificate" };
var token = new Option<string>("--token") { Description = "auth token to send with every request" };
var connections = Number("--connections", 0, "connections; 0: as many as requests outstanding");
var outstanding = Number("--outstanding", 64, "requests waiting for an answer at any time");
var keys = Number("--keys", 100_000, "different keys, all equally likely");
var valueBytes = Number("--value-bytes", 256, "size of a value");
var mix = new Option<string>("--mix")
{
    Description = "shares of a hundred: put=50,get=50; over gRPC also txn, renew and grant",
    DefaultValueFactory = _ => "put=50,get=50",
};
var distinct = new Option<bool>("--distinct")
{
    Description = "over gRPC: every put is of a new key; runs with different seeds share none",
};
var putsEach = Number("--puts-each", 0, "over gRPC: a put is a transaction that puts so many keys");
var keysEach = Number("--keys-each", 1, "over gRPC: a get reads a range of so many keys");
var leases = Number("--leases", 1000, "leases that renew keeps alive; granted first");
var openStreams = new Option<bool>("--open-streams")
{
    Description = "renew over streams that stay open, one for each outstanding request",
};
var watchStreams = Number("--watch-streams", 0, "streams that watch all keys meanwhile, over gRPC");
var watchersEach = Number("--watchers-each", 1, "watchers on each of them");
var grpc = new Option<bool>("--grpc") { Description = "etcd's API over gRPC, instead of the simple one" };
var seconds = Number("--seconds", 10, "how long");
var count = new Option<long>("--count") { Description = "stop after so many operations instead (0: by time)" };
var prefill = new Option<bool>("--prefill") { Description = "put every key once first" };
var level = new Option<string>("--level")
{
    Description = "of the gets: default, consistent or stale",
    DefaultValueFactory = _ => "default",
};
var seed = new Option<ulong>("--seed") { Description = "of the keys' choice", DefaultValueFactory = _ => 1 };
var noBackoff = new Option<bool>("--no-backoff") { Description = "do not pause after an error response" };
var wait = new Option<bool>("--wait")
{
    Description = "after the setup, print \"ready\" and wait for a line on standard input before measuring",
};
var json = new Option<bool>("--json") { Description = "print the result as JSON" };

var command = new RootCommand("Puts load on a cluster and says how it went. Progress goes to stderr.")
{
    endpoints, grpc, connections, outstanding, keys, valueBytes, mix, leases, watchStreams, watchersEach, seconds,
    count, prefill, distinct, putsEach, keysEach, level, seed, json, caFile, certFile, keyFile, token, noBackoff,
    openStreams, wait,
};
command.SetAction((parsed, cancellationToken) =>
{
    if (!Mix.TryParse(parsed.GetValue(mix)!, out var shares))
    {
        return Usage(["--mix takes shares that make a hundred, such as put=50,get=50."]);
    }

    var options = new LoadOptions
    {
        Endpoints = parsed.GetValue(endpoints)!.Split(',', StringSplitOptions.RemoveEmptyEntries),
        CaFile = parsed.GetValue(caFile),
        CertFile = parsed.GetValue(certFile),
        KeyFile = parsed.GetValue(keyFile),
        Token = parsed.GetValue(token),
        Connections = parsed.GetValue(connections),
        Outstanding = parsed.GetValue(outstanding),
        Keys = parsed.GetValue(keys),
        ValueBytes = parsed.GetValue(valueBytes),
        Mix = shares,
        IsDistinct = parsed.GetValue(distinct),
        PutsEach = parsed.GetValue(putsEach),
        KeysEach = parsed.GetValue(keysEach),
        Leases = parsed.GetValue(leases),
        KeepsStreamsOpen = parsed.GetValue(openStreams),
        WatchStreams = parsed.GetValue(watchStreams),
        WatchersEach = parsed.GetValue(watchersEach),
        IsGrpc = parsed.GetValue(grpc),
        Seconds = parsed.GetValue(seconds),
        Count = parsed.GetValue(count),
        Prefill = parsed.GetValue(prefill),
        Level = parsed.GetValue(level)!,
        BacksOff = !parsed.GetValue(noBackoff),
        Seed = parsed.GetValue(seed),
    };
    var faults = options.Validate().ToList();
    return faults.Count > 0
        ? Usage(faults)
        : RunAsync(options, parsed.GetValue(json), parsed.GetValue(wait), cancellationToken);
});
var parsing = command.Parse(args);
return parsing.Errors.Count > 0
    ? await Usage(parsing.Errors.Select(error => error.Message))
    : await parsing.InvokeAsync();

static Option<int> Number(string name, int otherwise, string description) =>
    new(name) { Description = description, DefaultValueFactory = _ => otherwise };

static Task<int> Usage(IEnumerable<string> faults)
{
    Console.Error.WriteLine("load: " + string.Join(' ', faults));
    return Task.FromResult(2);
}

static async Task<int> RunAsync(LoadOptions options, bool asJson, bool waits, CancellationToken cancellationToken)
{
    LoadRun run;
    try
    {
        run = new LoadRun(options, Console.Error);
        await run.CheckTlsAsync(cancellationToken);
    }
    catch (Exception e)
        when (Dialer.IsConnectionError(e) || e is CryptographicException or UnauthorizedAccessException)
    {
        return await Usage([$"Cannot set up TLS: {e.Message}", "Check --endpoints, --cacert, --cert and --key."]);
    }

    if (options.Prefill)
    {
        TellFaults(await run.PrefillAsync(cancellationToken));
    }

    if (options.Mix.Has(OperationKind.Renew))
    {
        TellFaults(await run.GrantAsync(cancellationToken));
    }

    if (options.Mix.Has(OperationKind.Txn))
    {
        TellFaults(await run.ReadRevisionsAsync(cancellationToken));
    }

    if (waits)
    {
        Console.WriteLine("ready");
        Console.ReadLine();
    }

    var result = await run.MeasureAsync(cancellationToken);
    Console.Out.Write(asJson ? result.ToJson() + "\n" : result.ToText());
    return 0;
}

static void TellFaults(LoadResult result)
{
    if (!result.IsClean)
    {
        Console.Error.Write(result.ToText());
    }
}
