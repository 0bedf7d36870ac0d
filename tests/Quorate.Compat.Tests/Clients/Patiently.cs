using Grpc.Core;

namespace Quorate.Compat.Tests.Clients;

/// <summary>Retries idempotent calls while a member is down. Not-found errors are not retried.</summary>
internal static class Patiently
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    public static async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            try
            {
                return await ask();
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.NotFound && !limit.IsCancellationRequested)
            {
                await Task.Delay(Pause);
            }
        }
    }
}
