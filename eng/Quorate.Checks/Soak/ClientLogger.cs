using Microsoft.Extensions.Logging;

namespace Quorate.Checks;

/// <summary>Writes a client's log to a file. An error is a violation, because outages cause only warnings.</summary>
internal sealed class ClientLogger(string client, string file, Timeline timeline) : ILoggerProvider, ILogger
{
    private readonly Lock _lock = new();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        var message = formatter(state, exception);
        if (logLevel >= LogLevel.Error)
        {
            timeline.Fail($"{client} logged an error: {message} {exception}");
        }

        lock (_lock)
        {
            File.AppendAllText(file, $"{DateTime.UtcNow:O} {logLevel} {message} {exception?.Message}\n");
        }
    }

    public void Dispose()
    {
    }
}
