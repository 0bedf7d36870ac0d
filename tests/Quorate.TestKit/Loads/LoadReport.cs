using System.Text.Json;

namespace Quorate.TestKit;

/// <summary>The result of one run of the load generator.</summary>
public sealed record LoadReport(
    double Seconds,
    double Operations,
    double P50Ms,
    double P99Ms,
    double P999Ms,
    long Errors,
    TimeSpan LoadProcessor,
    TimeSpan NodesProcessor)
{
    /// <summary>The number of events that watchers received.</summary>
    public long Told { get; init; }

    /// <summary>Transactions whose comparison failed.</summary>
    public long Conflicts { get; init; }

    public double PerSecond => Operations / Seconds;

    /// <summary>Processor time of all nodes for one operation, in microseconds.</summary>
    public double NodesMicrosecondsEach => NodesProcessor.TotalMicroseconds / Math.Max(1, Operations);

    /// <summary>How many processors the nodes and the load tool kept busy.</summary>
    public double ProcessorsBusy => (NodesProcessor + LoadProcessor).TotalSeconds / Seconds;

    /// <summary>
    /// Parses the load generator's JSON output. The latencies are those of the first of these operations that the run
    /// included: put, get, txn, renew, grant.
    /// </summary>
    public static LoadReport From(JsonElement json, TimeSpan nodesProcessor)
    {
        string[] kinds = ["put", "get", "txn", "renew", "grant"];
        var times = json.GetProperty(
            kinds.FirstOrDefault(kind => json.GetProperty(kind).GetProperty("count").GetInt64() > 0, "put"));
        return new LoadReport(
            json.GetProperty("seconds").GetDouble(),
            json.GetProperty("operations").GetDouble(),
            times.GetProperty("p50Ms").GetDouble(),
            times.GetProperty("p99Ms").GetDouble(),
            times.GetProperty("p999Ms").GetDouble(),
            Sum(json.GetProperty("refused")) + Sum(json.GetProperty("unknown")),
            TimeSpan.FromSeconds(json.GetProperty("processorSeconds").GetDouble()),
            nodesProcessor)
        {
            Told = json.GetProperty("told").GetInt64(),
            Conflicts = json.GetProperty("conflicts").GetInt64(),
        };
    }

    private static long Sum(JsonElement errors) => errors.EnumerateObject().Sum(error => error.Value.GetInt64());
}
