using System.Diagnostics.Metrics;

namespace Quorate.Node;

/// <summary>
/// The metrics of the node's loops, updated once per batch. Each recording method is named after an event, such as
/// <c>Synced</c>, and may update several metrics. Any thread may read the values.
/// </summary>
public sealed class NodeMetrics
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "Quorate.Node";

    private readonly TimeProvider? _time;
    private readonly Tally _syncs;
    private readonly Tally _entriesWritten;
    private readonly Tally _bytesWritten;
    private readonly Tally _entriesApplied;
    private readonly Tally _slowApplies;
    private readonly Tally _framesDropped;
    private readonly Tally _leaderChanges;
    private readonly Tally _damagedFiles;
    private long _writeTicks;

    /// <summary>Makes the instruments.</summary>
    /// <param name="meterFactory">Creates the meter; null to use a process-wide meter.</param>
    /// <param name="time">The clock for timing fsyncs and applies. If null, all durations are zero.</param>
    public NodeMetrics(IMeterFactory? meterFactory, TimeProvider? time = null)
    {
        var meter = meterFactory?.Create(MeterName) ?? new Meter(MeterName);
        _time = time;
        _syncs = New("quorate.wal.syncs", "{sync}", "Number of WAL frames written and synced.");
        _entriesWritten = New("quorate.wal.entries", "{entry}", "Number of log entries written and synced.");
        _bytesWritten = New("quorate.wal.bytes", "By", "Bytes written and synced to the WAL.");
        _entriesApplied = New("quorate.apply.entries", "{entry}", "Number of log entries applied.");
        _slowApplies = New("quorate.apply.slow", "{batch}", "Number of batches that were slow to apply.");
        _framesDropped = New(
            "quorate.peer.frames.dropped", "{frame}",
            "Number of peer messages dropped because the inbound queue was full.");
        _leaderChanges = New(
            "quorate.raft.leader.changes", "{change}", "Number of leader changes seen.");
        _damagedFiles = New("quorate.storage.damaged", "{file}", "Number of damaged files found.");

        Tally New(string name, string unit, string words) => new(meter.CreateCounter<long>(name, unit, words));
    }

    /// <summary>The time to write and fsync a WAL frame.</summary>
    public Durations Syncs { get; } = new();

    /// <summary>The time to apply a batch.</summary>
    public Durations Applies { get; } = new();

    /// <summary>The most recent fsyncs and applies.</summary>
    public Timeline Timeline { get; } = new();

    /// <summary>Entries made durable.</summary>
    public long EntriesWritten => _entriesWritten.Value;

    /// <summary>Bytes made durable.</summary>
    public long BytesWritten => _bytesWritten.Value;

    /// <summary>Batches whose apply took too long.</summary>
    public long SlowApplies => _slowApplies.Value;

    /// <summary>Peer messages dropped because the node loop was overloaded.</summary>
    public long FramesDropped => _framesDropped.Value;

    /// <summary>The number of leader changes that this member has seen.</summary>
    public long LeaderChanges => _leaderChanges.Value;

    /// <summary>Files that were found damaged.</summary>
    public long DamagedFiles => _damagedFiles.Value;

    /// <inheritdoc cref="ValueRepairer.MissingValues"/>
    internal int MissingValues { get; set; }

    /// <summary>The total time of all fsyncs and applies.</summary>
    internal TimeSpan WriteTime => TimeSpan.FromTicks(Volatile.Read(ref _writeTicks));

    /// <summary>A timestamp for measurements only. It never affects the node's loops.</summary>
    internal long Now => _time?.GetTimestamp() ?? 0;

    internal TimeSpan Between(long began, long ended) => _time?.GetElapsedTime(began, ended) ?? TimeSpan.Zero;

    internal void Synced(int entries, long bytes, long began)
    {
        var ended = Now;
        _syncs.Add(1);
        _entriesWritten.Add(entries);
        _bytesWritten.Add(bytes);
        AddWriteTime(Syncs, Between(began, ended));
        Timeline.Synced(began, ended);
    }

    internal void Applied(int entries, in ApplyTimes times)
    {
        _entriesApplied.Add(entries);
        AddWriteTime(Applies, Between(times.Began, times.Ended));
        Timeline.Applied(times);
    }

    internal void AppliedSlowly() => _slowApplies.Add(1);

    internal void FrameDropped() => _framesDropped.Add(1);

    internal void LeaderChanged() => _leaderChanges.Add(1);

    internal void DamageFound() => _damagedFiles.Add(1);

    private void AddWriteTime(Durations durations, TimeSpan time)
    {
        durations.Add(time);
        Interlocked.Add(ref _writeTicks, time.Ticks);
    }

    // Wraps a counter and keeps its total for metrics scrapes, because the counter itself only notifies listeners.
    private sealed class Tally(Counter<long> instrument)
    {
        private long _value;

        public long Value => Volatile.Read(ref _value);

        public void Add(long count)
        {
            Interlocked.Add(ref _value, count);
            instrument.Add(count);
        }
    }
}
