namespace Quorate.TestKit;

/// <summary>A load whose workers repeat a function, which makes its own assertions.</summary>
/// <param name="name">What the calls are, in the plural.</param>
/// <param name="workers">The number of concurrent calls.</param>
/// <param name="call">Receives the numbers of the worker and of its call. Returns whether it was acknowledged.</param>
public sealed class RepeatedCalls(string name, int workers, Func<int, long, Task<bool>> call) : ClusterLoad(workers)
{
    protected override async Task RunAsync(int worker)
    {
        for (var count = 1L; await ShouldContinueAsync(); count++)
        {
            if (await call(worker, count))
            {
                OnAcknowledged();
            }
            else
            {
                await Task.Delay(10);
            }
        }
    }

    protected override Task<(bool Passed, string Summary)> CheckAsync() =>
        Task.FromResult((Acknowledged > 0, $"{Acknowledged:N0} {name}"));
}
