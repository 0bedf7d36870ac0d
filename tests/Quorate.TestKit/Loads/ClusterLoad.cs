namespace Quorate.TestKit;

/// <summary>Workers that use a cluster until they are stopped, and then verify their acknowledged operations.</summary>
public abstract class ClusterLoad(int workers)
{
    private readonly Gate _gate = new();
    private Task[] _workers = [];
    private long _acknowledged;
    private volatile bool _stopped;

    /// <summary>The number of acknowledged writes, or whatever else counts as this load's progress.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    protected static TimeSpan Patience { get; } = TimeSpan.FromMinutes(2);

    public void Start() => _workers = [.. Enumerable.Range(0, workers).Select(RunAsync)];

    /// <summary>Pauses the workers after their current requests.</summary>
    public void Pause() => _gate.Close();

    public void Resume() => _gate.Open();

    public Task StopAsync()
    {
        _stopped = true;
        _gate.Open();
        return Task.WhenAll(_workers).WaitAsync(2 * Patience);
    }

    /// <summary>Waits until this many more writes are acknowledged. Throws at once if a worker has failed.</summary>
    public Task WaitForMoreAsync(int writes, TimeSpan? limit = null)
    {
        var wanted = Acknowledged + writes;
        return Cluster.WaitAsync($"{writes} more writes of {GetType().Name}", limit ?? Patience, async () =>
        {
            await Task.WhenAll(_workers.Where(static worker => worker.IsFaulted));
            return Acknowledged >= wanted;
        });
    }

    /// <summary>Stops the load and verifies it. The cluster must be available.</summary>
    public async Task<(bool Passed, string Summary)> VerifyAsync()
    {
        await StopAsync();
        return await CheckAsync();
    }

    /// <summary>Runs one worker, for as long as <see cref="ShouldContinueAsync"/> returns true.</summary>
    protected abstract Task RunAsync(int worker);

    protected abstract Task<(bool Passed, string Summary)> CheckAsync();

    protected void OnAcknowledged() => Interlocked.Increment(ref _acknowledged);

    /// <summary>Waits while the load is paused, and returns false once it is stopped.</summary>
    protected async Task<bool> ShouldContinueAsync()
    {
        await _gate.PassAsync();
        return !_stopped;
    }
}
