using Microsoft.Extensions.Logging;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Records the nodes' log messages, one per line.</summary>
internal sealed class LineLog : ILoggerFactory, ILogger
{
    private readonly List<string> _lines = [];

    /// <summary>All lines so far.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>Waits until a line holds a text, and returns it.</summary>
    public async Task<string> AwaitAsync(string text)
    {
        string? found = null;
        await Eventually.HoldsAsync(() =>
        {
            found = Lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal));
            return Task.FromResult(found is not null);
        });
        return found!;
    }

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        lock (_lines)
        {
            _lines.Add(formatter(state, exception));
        }
    }

    public void Dispose()
    {
    }
}
