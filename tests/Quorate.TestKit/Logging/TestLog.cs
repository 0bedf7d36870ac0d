using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;

namespace Quorate.TestKit;

/// <summary>Collects the messages of all its loggers, which are Microsoft's <see cref="FakeLogger"/>.</summary>
public sealed class TestLog : ILoggerFactory, ILoggerProvider
{
    private readonly FakeLogCollector _collector;

    /// <param name="minimum">The lowest level that is enabled.</param>
    /// <param name="onRecord">Runs on the logging thread after each message is recorded. It may block or throw.</param>
    public TestLog(LogLevel minimum = LogLevel.Information, Action<FakeLogRecord>? onRecord = null)
    {
        Minimum = minimum;
        _collector = new FakeLogCollector(Options.Create(new FakeLogCollectorOptions
        {
            CollectRecordsForDisabledLogLevels = false,

            // The sink receives only text, so the callback runs in the formatter.
            OutputSink = static _ => { },
            OutputFormatter = record =>
            {
                onRecord?.Invoke(record);
                return "";
            },
        }));
    }

    public LogLevel Minimum { get; }

    /// <summary>Runs with the category whenever a logger is created. It may block or throw.</summary>
    public Action<string>? OnCreateLogger { get; init; }

    public IReadOnlyList<FakeLogRecord> Records => _collector.GetSnapshot();

    /// <summary>The messages so far.</summary>
    public IReadOnlyList<string> Lines => LinesFrom(Minimum);

    /// <summary>The messages so far at a level or above.</summary>
    public IReadOnlyList<string> LinesFrom(LogLevel level) =>
        [.. Records.Where(record => record.Level >= level).Select(record => record.Message)];

    /// <summary>Waits for a message that contains a text, and returns it.</summary>
    public async Task<string> AwaitAsync(string text)
    {
        await Cluster.WaitAsync($"message with '{text}'", Wait.Limit, () => Lines.Any(Matches));
        return Lines.First(Matches);

        bool Matches(string line) => line.Contains(text, StringComparison.Ordinal);
    }

    public void Clear() => _collector.Clear();

    public ILogger CreateLogger(string categoryName = "test")
    {
        OnCreateLogger?.Invoke(categoryName);
        var logger = new FakeLogger(_collector, categoryName);
        for (var level = LogLevel.Trace; level < Minimum; level++)
        {
            logger.ControlLevel(level, enabled: false);
        }

        return logger;
    }

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose()
    {
    }
}
