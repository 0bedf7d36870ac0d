namespace Quorate.Server.Services;

/// <summary>Counts the requests that the limits of policies have rejected.</summary>
internal sealed class LimitRejections(LoadTracker load)
{
    public const string Rate = "max_requests_per_second", Watchers = "max_watchers", Leases = "max_leases";
    public const string Space = "max_stored_bytes";

    private static readonly string[] Limits = [Rate, Watchers, Leases, "max_bytes", "max_keys", Space];

    private readonly long[] _counts = new long[Limits.Length];

    public IEnumerable<(string Limit, long Count)> Counts =>
        Limits.Select((limit, at) => (limit, Volatile.Read(ref _counts[at])));

    /// <summary>
    /// Increments a limit's rejection count if that limit caused the failure. Returns the failure unchanged.
    /// </summary>
    public Failure Count(Caller caller, Failure failure)
    {
        if (failure.Code != FailureCode.LimitExceeded)
        {
            return failure;
        }

        var at = Array.IndexOf(Limits, failure.Reason);
        if (at >= 0)
        {
            Interlocked.Increment(ref _counts[at]);
            load.Record(caller, new Cost(Rejected: 1));
        }

        return failure;
    }
}
