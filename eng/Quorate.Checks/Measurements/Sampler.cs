namespace Quorate.Checks;

/// <summary>Samples the nodes' memory and WAL size ten times a second until disposed, and keeps the peaks.</summary>
internal sealed class Sampler : IAsyncDisposable
{
    private readonly Cluster _cluster;
    private readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(100));
    private readonly Task _looking;

    public Sampler(Cluster cluster)
    {
        _cluster = cluster;
        LargestResidentBytes = new long[cluster.Nodes.Count];
        LargestLogBytes = new long[cluster.Nodes.Count];
        _looking = LookAsync();
    }

    /// <summary>The peak resident memory of each node.</summary>
    public long[] LargestResidentBytes { get; }

    /// <summary>The peak WAL size of each node.</summary>
    public long[] LargestLogBytes { get; }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _looking;
    }

    private async Task LookAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            foreach (var (index, node) in _cluster.Nodes.Index())
            {
                LargestResidentBytes[index] = Math.Max(LargestResidentBytes[index], node.ResidentBytes);
                LargestLogBytes[index] = Math.Max(LargestLogBytes[index], node.LogBytes);
            }
        }
    }
}
