using System.Diagnostics;
using Quorate.Compare;

namespace Quorate.Load.Tests;

/// <summary>Tests the schedule on which <c>bench/compare --equal-rates</c> sends its requests.</summary>
public sealed class OpenLoopTests
{
    private const int PerSecond = 1000;
    private const int Count = 50;

    [FactNeeding(Needs.Linux)]
    public async Task Requests_are_sent_without_waiting_for_responses()
    {
        var response = new TaskCompletionSource();
        var sent = 0;

        var run = OpenLoop.RunAsync(PerSecond, Count, (_, _) =>
        {
            Interlocked.Increment(ref sent);
            return response.Task;
        });

        await Wait.UntilAsync(() => Volatile.Read(ref sent) == Count);
        Assert.False(run.IsCompleted);
        response.SetResult();
        await run;
    }

    [FactNeeding(Needs.Linux)]
    public async Task Due_times_are_evenly_spaced_and_no_request_is_sent_early()
    {
        List<(long DueAt, long SentAt)> requests = [];

        await OpenLoop.RunAsync(PerSecond, Count, (_, dueAt) =>
        {
            requests.Add((dueAt, Stopwatch.GetTimestamp()));
            return Task.CompletedTask;
        });

        Assert.Equal(
            Enumerable.Range(0, Count).Select(number => number * Stopwatch.Frequency / PerSecond),
            requests.Select(request => request.DueAt - requests[0].DueAt));
        Assert.All(requests, request => Assert.True(request.SentAt >= request.DueAt));
    }

    [FactNeeding(Needs.Linux)]
    public async Task Failed_request_fails_the_run()
    {
        var run = OpenLoop.RunAsync(
            PerSecond, Count, (number, _) => number == 1 ? Task.FromException(new IOException()) : Task.CompletedTask);

        await Assert.ThrowsAsync<IOException>(() => run);
    }
}
