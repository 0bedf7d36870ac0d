namespace Quorate.Cli.Ctl.Checks;

/// <summary>The results of a check's puts, evaluated by etcdctl's criteria. Not thread-safe.</summary>
internal sealed class PutStatistics
{
    private const double RateShareMin = 0.9;
    private const double SlowestSecondsMax = 0.5;
    private const double DeviationSecondsMax = 0.1;

    private readonly SortedDictionary<string, int> _errors = new(StringComparer.Ordinal);
    private double _sum;
    private double _squares;
    private double _slowest;

    /// <summary>The number of successful puts.</summary>
    public long Done { get; private set; }

    public bool HasErrors => _errors.Count > 0;

    /// <summary>Counts a put, which has failed if there is an error.</summary>
    public void Add(TimeSpan took, string? error)
    {
        if (error is not null)
        {
            _errors[error] = _errors.GetValueOrDefault(error) + 1;
            return;
        }

        var seconds = took.TotalSeconds;
        Done++;
        _sum += seconds;
        _squares += seconds * seconds;
        _slowest = Math.Max(_slowest, seconds);
    }

    /// <summary>Returns a FAIL heading and a line for each kind of error, or no lines if no put failed.</summary>
    public string[] DescribeErrors() => HasErrors
        ? ["FAIL: too many errors", .. _errors.Select(static error => $"FAIL: ERROR({error.Key}) -> {error.Value}")]
        : [];

    /// <summary>The lines of <c>check perf</c>, of which the last is PASS or FAIL.</summary>
    public string[] EvaluateSpeed(int putsPerSecond, TimeSpan elapsed)
    {
        var (rate, count) = (Done / elapsed.TotalSeconds, Math.Max(Done, 1));
        var deviation = Math.Sqrt(Math.Max(0, (_squares / count) - Math.Pow(_sum / count, 2)));
        var (isFast, isPrompt, isEven) =
            (rate > RateShareMin * putsPerSecond, _slowest <= SlowestSecondsMax, deviation <= DeviationSecondsMax);
        return
        [
            .. DescribeErrors(),
            $"{(isFast ? "PASS: Throughput is" : "FAIL: Throughput too low:")} {rate:F0} writes/s",
            $"{(isPrompt ? "PASS: Slowest request took" : "Slowest request took too long:")} {_slowest:F6}s",
            $"{(isEven ? "PASS: Stddev is" : "Stddev too high:")} {deviation:F6}s",
            isFast && isPrompt && isEven && !HasErrors ? "PASS" : "FAIL",
        ];
    }
}
