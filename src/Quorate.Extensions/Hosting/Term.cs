using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>
/// Runs an application's leader-only services for one period of leadership. If one service fails, all are stopped.
/// </summary>
/// <param name="context">The leadership that the services run under.</param>
/// <param name="logger">The logger.</param>
/// <param name="end">Set to stop the services.</param>
/// <param name="deadline">Canceled when the host's shutdown is no longer graceful.</param>
internal sealed class Term(LeaderContext context, ILogger logger, CancellationSignal end, CancellationToken deadline)
{
    /// <summary>Completes when all services have stopped and are disposed.</summary>
    public async Task RunAsync(IServiceProvider scope, LeaderElectionOptions options)
    {
        scope.GetRequiredService<TermScope>().Context = context;

        // A service that blocks in its constructor or in StartAsync must not delay the others.
        await Task.WhenAll(options.Services.Select(
            service => Task.Run(() => RunAsync(service.Key, () => service.Value(scope))))).ConfigureAwait(false);
    }

    private async Task RunAsync(Type type, Func<IHostedService> create)
    {
        // Check the leadership again: a busy thread pool may have delayed this task for so long that another instance
        // is now the leader.
        if (context.Lost.IsCancellationRequested)
        {
            return;
        }

        IHostedService? service = null;
        await GuardAsync(type, () => ServeAsync(service = create())).ConfigureAwait(false);
        if (service is null)
        {
            return;
        }

        await GuardAsync(type, () => StopAsync(service)).ConfigureAwait(false);

        // BackgroundService.StopAsync returns at the deadline even if the service is still running.
        if (service is BackgroundService { ExecuteTask: { } running })
        {
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await GuardAsync(type, () => DisposeAsync(service)).ConfigureAwait(false);
    }

    private async Task ServeAsync(IHostedService service)
    {
        (service as LeaderElectedBackgroundService)?.Context = context;

        // Each service has its own token, so that its callbacks cannot delay the cancellation of another.
        var token = new CancellationSignal(end).Token;
        var lifecycle = service as IHostedLifecycleService;
        await (lifecycle?.StartingAsync(token) ?? Task.CompletedTask).ConfigureAwait(false);
        await service.StartAsync(token).ConfigureAwait(false);
        await (lifecycle?.StartedAsync(token) ?? Task.CompletedTask).ConfigureAwait(false);

        // The code after `await ended.Task` runs inline on the thread that signals `end`. The service's StopAsync is
        // therefore called even if the thread pool is starved.
        var ended = new TaskCompletionSource();
        using var registration = end.OnSet(ended.SetResult);
        if (service is BackgroundService { ExecuteTask: { } running })
        {
            await Task.WhenAny(running, ended.Task).Unwrap().ConfigureAwait(false);
        }

        await ended.Task.ConfigureAwait(false);
    }

    private async Task StopAsync(IHostedService service)
    {
        var lifecycle = service as IHostedLifecycleService;
        try
        {
            await (lifecycle?.StoppingAsync(deadline) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            await service.StopAsync(deadline).ConfigureAwait(false);
        }

        await (lifecycle?.StoppedAsync(deadline) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private static async Task DisposeAsync(IHostedService service)
    {
        if (service is IAsyncDisposable disposable)
        {
            await disposable.DisposeAsync().ConfigureAwait(false);
        }
        else
        {
            (service as IDisposable)?.Dispose();
        }
    }

    private async Task GuardAsync(Type type, Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsSet)
        {
            // Cancellation is expected once the leadership term has ended, so it is not a service failure.
        }
        catch (Exception error)
        {
            logger.ServiceFailed(error, type.Name, context.Name);
            end.Set();
        }
    }
}
