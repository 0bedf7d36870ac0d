using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>A load that found no settings.</summary>
/// <param name="IsOptional">Whether the application is meant to run without them.</param>
/// <param name="KeptFile">The last-known-good file, if it still has earlier settings.</param>
internal sealed record EmptyResult(bool IsOptional, string? KeptFile);

/// <summary>Reports a provider's failures to the log, the application's callback and the health check.</summary>
internal sealed class FailureReporter
{
    private const int PendingMax = 16;

    private readonly string _prefix;
    private readonly Action<QuorateLoadExceptionContext>? _callback;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<LoadStep, string> _causes = [];
    private readonly Channel<Exception> _pending = Channel.CreateBounded<Exception>(
        new BoundedChannelOptions(PendingMax) { FullMode = BoundedChannelFullMode.DropOldest });

    private ILogger? _logger;
    private EmptyResult? _empty;
    private HashSet<KeyWarning> _warnings = [];
    private Action<ILogger>? _logOnce;

    public FailureReporter(string prefix, Action<QuorateLoadExceptionContext>? callback, Supervisor supervisor)
    {
        (_prefix, _callback) = (prefix, callback);
        _ = supervisor.RunAsync("configuration callback", NotifyPendingAsync, CancellationToken.None);
    }

    /// <summary>Describes the failures that have not been resolved, or is null if there are none.</summary>
    public string? Description { get; private set; }

    /// <summary>Attaches the logger, and logs the failures that happened before logging was available.</summary>
    public void UseLogging(ILoggerFactory? loggers)
    {
        lock (_gate)
        {
            _logger = loggers is null ? null : new SafeLogger(loggers.CreateLogger("Quorate.Configuration"));
            LogOnce(_logOnce);
            _causes.Values.ToList().ForEach(Warn);
            LogEmpty();
            Log(_warnings);
        }
    }

    /// <summary>Logs a message now, or else as soon as there is a logger.</summary>
    public void LogOnce(Action<ILogger>? log)
    {
        lock (_gate)
        {
            _logOnce = _logger is null ? log : null;
            if (_logger is not null)
            {
                log?.Invoke(_logger);
            }
        }
    }

    /// <summary>Records what is wrong with the current keys. Each warning is logged once while it applies.</summary>
    public void RecordWarnings(IEnumerable<KeyWarning> warnings)
    {
        lock (_gate)
        {
            var previous = _warnings;
            _warnings = [.. warnings];
            Log(_warnings.Except(previous));
        }
    }

    /// <summary>
    /// Records that the prefix has no settings, or that it has some if the argument is null. That is logged once, and
    /// does not count as a failure.
    /// </summary>
    public void RecordEmpty(EmptyResult? empty)
    {
        lock (_gate)
        {
            if (empty != _empty)
            {
                _empty = empty;
                LogEmpty();
            }
        }
    }

    /// <summary>
    /// Records that a step of loading the configuration failed, or succeeded if the error is null. A step that keeps
    /// failing with the same message is logged only once.
    /// </summary>
    public void Record(LoadStep step, Exception? error)
    {
        lock (_gate)
        {
            if (error is null && _causes.Remove(step) && _causes.Count == 0)
            {
                _logger?.ConfigurationRecovered(_prefix);
            }
            else if (error is not null && _causes.GetValueOrDefault(step) != error.Message)
            {
                Warn(_causes[step] = error.Message);
            }

            Description = _causes.Count == 0 ? null : Describe(string.Join("; ", _causes.Values));
        }
    }

    /// <summary>
    /// Like <c>Record</c>, but also passes an error to the application's callback. The callback runs in the background,
    /// so that it cannot block configuration updates.
    /// </summary>
    public void Update(LoadStep step, Exception? error)
    {
        Record(step, error);
        if (error is not null)
        {
            _pending.Writer.TryWrite(error);
        }
    }

    /// <summary>
    /// Passes a load error to the application's callback, and returns whether the application wants to start anyway.
    /// </summary>
    public bool IsIgnored(Exception error)
    {
        var context = new QuorateLoadExceptionContext(error);
        _callback?.Invoke(context);
        return context.Ignore;
    }

    /// <summary>
    /// Passes an error to the application's callback for information only. If the callback throws, its exception is
    /// logged.
    /// </summary>
    public void Notify(Exception error)
    {
        try
        {
            IsIgnored(error);
        }
        catch (Exception fromCallback)
        {
            _logger?.LoadCallbackFailed(fromCallback, _prefix);
        }
    }

    // This loop needs no cancellation: only the channel references it, so it is garbage collected with the provider.
    private async Task NotifyPendingAsync()
    {
        await foreach (var error in _pending.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            Notify(error);
        }
    }

    private string Describe(string cause) => $"The configuration under '{_prefix}' may be stale: {cause}";

    private void Log(IEnumerable<KeyWarning> warnings)
    {
        foreach (var warning in warnings)
        {
            switch (warning)
            {
                case KeyWarning.SkippedDocument(var prefix, var cause):
                    _logger?.DocumentSkipped(prefix, cause);
                    break;
                case KeyWarning.Collision(var used, var hidden):
                    _logger?.KeysCollide(used, hidden);
                    break;
            }
        }
    }

    private void LogEmpty()
    {
        if (_empty is { KeptFile: { } path })
        {
            _logger?.SavedSettingsKept(_prefix, path);
        }
        else if (_empty is not null)
        {
            _logger?.NoSettingsFound(_empty.IsOptional ? LogLevel.Information : LogLevel.Warning, _prefix);
        }
    }

    private void Warn(string cause)
    {
        if (_logger is null)
        {
            Trace.TraceWarning(Describe(cause));
        }

        _logger?.ConfigurationFailed(_prefix, cause);
    }
}
