using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Shared;

/// <summary>Keeps an exception from the application's logger from interrupting the work that was logging.</summary>
internal sealed class SafeLogger(ILogger inner) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return inner.IsEnabled(logLevel);
        }
        catch (Exception)
        {
            // The application may have other log providers that still work.
            return true;
        }
    }

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception error)
        {
            Trace.TraceWarning($"Failed to log \"{formatter(state, exception)}\": {error.Message}");
        }
    }
}
