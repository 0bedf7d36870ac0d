using Microsoft.Extensions.Logging;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>Tracks how far a node has loaded its store and replayed its log, and logs that if it takes long.</summary>
internal sealed class StartupProgress : IDisposable
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(3);
    private readonly PeriodicTimer _timer;
    private volatile HealthCalls? _loaded;
    private volatile int _percent;

    /// <summary>Logs progress periodically until log replay is complete or this object is disposed.</summary>
    public StartupProgress(ILogger logger, TimeProvider time, Supervisor? supervisor = null)
    {
        _timer = new PeriodicTimer(LogInterval, time);
        _ = (supervisor ?? new(logger, time)).RunAsync("startup progress", _ => LogAsync(logger), default);
    }

    /// <summary>
    /// Describes the progress of loading the store. The WAL is read in parallel, and may take longer.
    /// </summary>
    public string Loading =>
        _percent is var percent and < 100 ? $"loading the store ({percent}%)" : "reading the log (store 100% loaded)";

    /// <summary>Records the bytes that the loader has read. Thread-safe.</summary>
    public void OnLoading(long done, long total) => _percent = (int)Math.Min(100, 100 * done / Math.Max(1, total));

    /// <summary>Ends the loading phase. The running member then reports the progress of log replay.</summary>
    public void OnLoaded(HealthCalls health) => _loaded = health;

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private async Task LogAsync(ILogger logger)
    {
        while (await _timer.WaitForNextTickAsync() && (_loaded is { } health ? health.Replay : Loading) is { } progress)
        {
            logger.StillStarting(progress);
        }

        Dispose();
    }
}
