using System.Text.Json.Nodes;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>The promises of a scheduled job, checked against its writes and runs.</summary>
/// <remarks>Violations are collected, because the scheduler would take an exception for a failure of the job.</remarks>
internal sealed class JobModel(ScheduleModel schedule, ScheduledJobOptions options, ISet<string> covered)
{
    private readonly List<(DateTimeOffset Occurrence, int Attempt, long Fence)> _claims = [];
    private readonly HashSet<(DateTimeOffset Occurrence, int Attempt)> _started = [];
    private readonly HashSet<DateTimeOffset> _completed = [];
    private readonly HashSet<long> _runningTerms = [];
    private DateTimeOffset? _handledUntil;
    private string? _result;

    public ScheduleModel Schedule => schedule;

    public ScheduledJobOptions Options => options;

    public List<string> Violations { get; } = [];

    /// <summary>Checks a decision against the clock of the instance that has made it.</summary>
    public void OnSent(SimulatedInstance instance, Txn txn)
    {
        var now = instance.GetUtcNow();
        switch (WriteOf(txn))
        {
            case ("start", var start):
                var occurrence = (DateTimeOffset)start["occurrence"]!;
                Check((int)start["attempt"]! > 1 || occurrence == schedule.Latest(now), $"claims {start} at {now}");
                Check(!(now - occurrence > options.MaxDelay), $"claims {occurrence} too late, at {now}");
                break;
            case ("schedule", var stored) when (DateTimeOffset)stored["since"]! != instance.StartedAt:
                var skipped = (DateTimeOffset)stored["since"]!;
                Check(skipped == schedule.Latest(now) && now - skipped > options.MaxDelay, $"skips {skipped} at {now}");
                covered.Add("skip");
                break;
        }
    }

    /// <summary>Checks a write that the store has accepted or rejected.</summary>
    public void OnApplied(Txn txn, bool succeeded, long? leaderFence)
    {
        switch (WriteOf(txn))
        {
            case ("start", var start) when succeeded:
                Check((long)start["fencingToken"]! == leaderFence, $"a former leader claimed {start}");
                OnClaimed((DateTimeOffset)start["occurrence"]!, (int)start["attempt"]!, (long)start["fencingToken"]!);
                break;
            case ("start", var start):
                covered.Add((long)start["fencingToken"]! == leaderFence ? "late claim" : "fenced claim");
                break;
            case ("schedule", var stored) when succeeded:
                Check(!((DateTimeOffset)stored["since"]! <= _handledUntil), $"went back to {stored}");
                _handledUntil = (DateTimeOffset)stored["since"]!;
                break;
            case ("outcome", var outcome) when succeeded:
                Check((DateTimeOffset)outcome["occurrence"]! == _claims[^1].Occurrence, $"stale outcome {outcome}");
                _result = (string)outcome["result"]!;
                covered.Add(_result);
                break;
        }
    }

    public void OnStarted(ScheduledJobContext run)
    {
        var fence = run.Leader.FencingToken;
        Check(_started.Add((run.Occurrence, run.Attempt)), $"started {run.Occurrence} twice");
        Check(_claims.Contains((run.Occurrence, run.Attempt, fence)), $"started {run.Occurrence} without a claim");
        Check(_runningTerms.Add(fence), $"{run.Occurrence} overlaps another run of its term");
        Check(!run.Leader.Lost.IsCancellationRequested, $"started {run.Occurrence} after a known loss");
    }

    public void OnEnded(ScheduledJobContext run, bool isCanceled)
    {
        _runningTerms.Remove(run.Leader.FencingToken);
        if (!isCanceled)
        {
            _completed.Add(run.Occurrence);
        }
    }

    /// <summary>Checks that a healthy leader that waits has nothing left to do.</summary>
    public void OnIdle(DateTimeOffset now, long fence)
    {
        Check(schedule.Latest(now) <= _handledUntil, $"missed {schedule.Latest(now)}");
        Check(_claims.Count == 0 || _result is not null, "the last start has no outcome");
        foreach (var claim in _claims.Where(claim => claim.Fence == fence))
        {
            Check(_started.Contains((claim.Occurrence, claim.Attempt)), $"claimed {claim}, and did not start it");
        }

        CheckRerun();
    }

    private static (string? Key, JsonNode Value) WriteOf(Txn txn) => txn.Then[0] is Op.Put put
        ? ($"{put.Key}".Split('/')[^1], JsonNode.Parse(put.Value.Span)!)
        : (null, new JsonObject());

    private void OnClaimed(DateTimeOffset occurrence, int attempt, long fence)
    {
        if (attempt == 1)
        {
            Check(occurrence > _handledUntil, $"claimed {occurrence} after {_handledUntil}");
            CheckRerun();
            _handledUntil = occurrence;
        }
        else
        {
            var follows = (_claims[^1].Occurrence, _claims[^1].Attempt + 1) == (occurrence, attempt);
            Check(options.RerunInterrupted && follows && _result == "interrupted", $"repeated {occurrence}");
            Check(attempt <= JobScheduler.AttemptsMax, $"attempt {attempt} for {occurrence}");
            covered.Add($"attempt {attempt}");
        }

        _claims.Add((occurrence, attempt, fence));
        _result = null;
        covered.Add($"{schedule.Cron} at {occurrence:MM-dd HH:mm}");
    }

    // An interrupted run is repeated before anything else. One that ignored its token may also count as a success.
    private void CheckRerun()
    {
        if (options is { RerunInterrupted: true, MaxDelay: null } && _claims is [.., var last])
        {
            var isDone = _completed.Contains(last.Occurrence) || _result == "succeeded";
            Check(isDone || last.Attempt == JobScheduler.AttemptsMax, $"did not repeat {last}");
        }
    }

    private void Check(bool holds, string violation)
    {
        if (!holds)
        {
            Violations.Add(violation);
        }
    }
}
