using Microsoft.Extensions.Logging;

namespace Quorate.Node.Tests;

/// <summary>Records log messages, one per line.</summary>
internal sealed class LineLogger : ILoggerFactory, ILogger
{
    public List<string> All { get; } = [];

    /// <summary>The messages visible at the default log level.</summary>
    public List<string> Usual { get; } = [];

    public List<string> Warnings { get; } = [];

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        All.Add(formatter(state, exception));
        if (logLevel >= LogLevel.Information)
        {
            Usual.Add(All[^1]);
        }

        if (logLevel >= LogLevel.Warning)
        {
            Warnings.Add(All[^1]);
        }
    }

    public void Dispose()
    {
    }
}
