using Microsoft.Extensions.Logging;

namespace Quorate.Fuzz;

/// <summary>
/// A logger that treats any logged exception as a bug found by the fuzzer. It also formats every message.
/// </summary>
internal sealed class FailingLogger : ILogger
{
    private FindingException? _finding;

    /// <summary>Throws if any exception was logged, with the first one as the inner exception.</summary>
    public void ThrowIfFailed()
    {
        if (_finding is not null)
        {
            throw _finding;
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        var message = formatter(state, exception);
        if (exception is not null)
        {
            _finding ??= new FindingException($"An exception was logged: {message}", exception);
        }
    }
}
