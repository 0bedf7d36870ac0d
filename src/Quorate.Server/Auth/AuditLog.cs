using System.Buffers;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Appends admin requests and denied requests to a file, as JSON lines; see docs/reference/security.md. Recording never
/// blocks a request. Thread-safe.
/// </summary>
internal sealed partial class AuditLog : IAsyncDisposable
{
    /// <summary>Anyone can cause denials, so their rate is limited to protect the disk.</summary>
    public const int DenialsPerSecond = 100;

    private const int QueuedMax = 10_000, TextMax = 512;

    private static readonly TimeSpan FlushInterval = TimeSpan.FromSeconds(1), WriteTimeout = TimeSpan.FromSeconds(5);

    private readonly Channel<byte[]> _lines = Channel.CreateBounded<byte[]>(QueuedMax);
    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Task _writing;
    private readonly ITimer _timer;
    private (AuditEvent Event, DateTimeOffset At)? _lastDropped;
    private long _second;
    private int _denials;
    private long _dropped;
    private volatile string? _error;

    // When the write in progress began; null if there is none.
    private long? _writingSince;

    /// <summary>Creates the file if it is missing, and starts writing.</summary>
    /// <exception cref="IOException">Access is denied. Any other error may be an outage of a share.</exception>
    public AuditLog(string path, TimeProvider time, ILogger logger, Supervisor? supervisor = null)
    {
        (_path, _time, _logger) = (Path.GetFullPath(path), time, logger);
        try
        {
            SetError(OptionalPath.TryCheck(() => Append([])) ? null : $"{_path} does not respond");
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException($"cannot open the audit log (--audit-log): {error.Message}", error);
        }
        catch (IOException error)
        {
            SetError(error.Message);
        }

        _writing = (supervisor ?? new(logger, time)).RunAsync("audit log", _ => WriteAllAsync(), default);
        _timer = time.CreateTimer(_ => OnTimer(), null, FlushInterval, FlushInterval);
    }

    /// <summary>Why the last write failed or hangs; null if it succeeded.</summary>
    public string? Error => _error;

    /// <summary>
    /// Queues an event. If the event has to be dropped, a later log line reports the number of dropped events.
    /// </summary>
    public void Record(AuditEvent entry)
    {
        var now = _time.GetUtcNow();
        lock (_gate)
        {
            if (_second != now.ToUnixTimeSeconds())
            {
                (_second, _denials) = (now.ToUnixTimeSeconds(), 0);
            }

            var isOverRate = entry.IsDenied && ++_denials > DenialsPerSecond;
            _dropped = !isOverRate && _lines.Writer.TryWrite(Format(entry, now, _dropped)) ? 0 : _dropped + 1;
            _lastDropped = _dropped > 0 ? (entry, now) : null;
        }
    }

    /// <summary>Writes what is queued. A file that hangs does not prevent the shutdown.</summary>
    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        FlushDropped(isFinal: true);
        _lines.Writer.TryComplete();
        await _writing.WaitAsync(WriteTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_writing.IsCompleted)
        {
            LogWriteFailed(_logger, "the write timed out");
        }
    }

    // Formats an event as one JSON line. The default encoder escapes control characters and non-ASCII text.
    private static byte[] Format(AuditEvent entry, DateTimeOffset now, long dropped)
    {
        var (line, certificate) = (new ArrayBufferWriter<byte>(), entry.Credentials.Presented);
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            json.WriteString("time"u8, now.UtcDateTime);
            json.WriteString("user"u8, Shorten(entry.User));
            json.WriteString("claimed"u8, Shorten(entry.Credentials.ClaimedUser));
            json.WriteString("certificate"u8, Shorten(certificate?.CommonName ?? certificate?.PeerName));
            json.WriteString("source"u8, entry.Credentials.ToString());
            json.WriteString("action"u8, Shorten(entry.Action));
            json.WriteString("target"u8, Shorten(entry.Target));
            json.WriteString("result"u8, entry.Result);
            json.WriteString("error"u8, Shorten(entry.Error));
            json.WriteNumber("dropped"u8, dropped);
            json.WriteEndObject();
        }

        return [.. line.WrittenSpan, (byte)'\n'];
    }

    private static string? Shorten(string? text) => text?.Length > TextMax ? $"{text[..TextMax]}..." : text;

    [LoggerMessage(2260, LogLevel.Error, "Cannot write the audit log; events are lost until this is fixed: {Reason}")]
    private static partial void LogWriteFailed(ILogger logger, string reason);

    private void OnTimer()
    {
        lock (_gate)
        {
            if (_writingSince is { } since && _time.GetElapsedTime(since) >= WriteTimeout)
            {
                SetError($"{_path} does not respond");
            }
            else if (_writingSince is null && _error is not null)
            {
                // An empty write shows when the file works again, even if no event follows.
                _lines.Writer.TryWrite([]);
            }
        }

        FlushDropped(isFinal: false);
    }

    // Reports the events that were dropped from the audit log, by writing the latest one with a count of the rest.
    // Normally the next event's line carries the count, but there may never be a next event.
    private void FlushDropped(bool isFinal)
    {
        lock (_gate)
        {
            if (_lastDropped is var (entry, at) && (isFinal || _second != _time.GetUtcNow().ToUnixTimeSeconds())
                && _lines.Writer.TryWrite(Format(entry, at, _dropped - 1)))
            {
                (_lastDropped, _dropped) = (null, 0);
            }
        }
    }

    private async Task WriteAllAsync()
    {
        var batch = new ArrayBufferWriter<byte>();
        while (await _lines.Reader.WaitToReadAsync())
        {
            var count = 0;
            for (batch.ResetWrittenCount(); count < QueuedMax && _lines.Reader.TryRead(out var line);)
            {
                batch.Write(line);
                count += Math.Sign(line.Length);
            }

            lock (_gate)
            {
                _writingSince = _time.GetTimestamp();
            }

            string? failure = null;
            try
            {
                Append(batch.WrittenSpan);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                failure = error.Message;
            }

            lock (_gate)
            {
                (_writingSince, _dropped) = (null, _dropped + (failure is null ? 0 : count));
                SetError(failure);
            }
        }
    }

    private void SetError(string? error)
    {
        if (error is not null && _error is null)
        {
            LogWriteFailed(_logger, error);
        }

        _error = error;
    }

    // Reopens the file for each batch of lines, so that the file can be rotated by renaming it.
    private void Append(ReadOnlySpan<byte> lines)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(_path, options);
        file.Write(lines);
    }
}
