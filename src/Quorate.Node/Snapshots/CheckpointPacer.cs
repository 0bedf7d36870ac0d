namespace Quorate.Node;

/// <summary>
/// Decides how fast a checkpoint is written. A checkpoint's fsyncs compete with those of the WAL, so under a light load
/// it is written slowly, in small steps. The rate rises as needed to save values faster than new ones arrive.
/// </summary>
/// <param name="options">Provides the normal write rate and the bytes to write per step.</param>
/// <param name="unpacedBytes">With this many bytes of values in memory, the checkpoint runs at full speed.</param>
internal sealed class CheckpointPacer(MemberOptions options, long unpacedBytes)
{
    // The ratio between the three write speeds. A slow step writes a quarter as many bytes as a normal step, and a
    // full-speed step writes four times as many.
    private const int Gear = 4;

    // Write amplification: for each byte of new values, a checkpoint writes that byte, and may copy two more while it
    // rewrites older segment files.
    private const int WrittenPerArrived = 3;

    // A checkpoint smaller than this is not slowed down, because it finishes within a few ticks anyway.
    private const long GentleFromBytes = 1 << 20;

    private long _allowance;
    private long _unflushed;
    private long _arrived;
    private long _written;
    private int _ticksSinceArrival = options.HeartbeatTicks;

    /// <summary>Whether to run at full speed, because disk space or memory is low, or a client is waiting.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>Whether a step may be taken now.</summary>
    public bool MayStep => _allowance > 0 || IsUnpaced;

    /// <summary>How many bytes the next step should write.</summary>
    public int StepBytes => IsUnpaced ? options.SnapshotStepBytes * Gear
        : IsGentle ? Math.Max(1, options.SnapshotStepBytes / Gear)
        : options.SnapshotStepBytes;

    private bool IsUnpaced => IsUrgent || _unflushed >= unpacedBytes;

    private bool IsGentle => _written >= GentleFromBytes && _ticksSinceArrival < options.HeartbeatTicks
        && _arrived * WrittenPerArrived <= _written;

    /// <summary>Starts pacing a checkpoint, given the size of the values that are still in memory.</summary>
    public void Begin(long unflushedBytes)
    {
        _unflushed = unflushedBytes;
        _arrived = 0;
        _written = 0;
    }

    /// <summary>Notes how many bytes of values are waiting in memory.</summary>
    public void Observe(long unflushedBytes)
    {
        _arrived += Math.Max(0, unflushedBytes - _unflushed);
        if (unflushedBytes > _unflushed)
        {
            _ticksSinceArrival = 0;
        }

        _unflushed = unflushedBytes;
    }

    /// <summary>Renews the byte budget. Unused budget does not accumulate, because that would cause a burst.</summary>
    public void Tick()
    {
        _ticksSinceArrival = Math.Min(_ticksSinceArrival + 1, options.HeartbeatTicks);
        _allowance = Math.Min(_allowance, 0) + Math.Max(1, options.SnapshotBytesPerTick / (IsGentle ? Gear : 1));
    }

    /// <summary>Charges a step's bytes to the budget.</summary>
    public void Wrote(long bytes)
    {
        _allowance -= IsUnpaced ? 0 : bytes;
        _written += bytes;
    }
}
