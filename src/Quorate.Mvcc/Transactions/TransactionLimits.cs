namespace Quorate.Mvcc;

/// <summary>The limits on commits, compaction pins, key reservations and request ids.</summary>
public static class TransactionLimits
{
    /// <summary>The overhead counted for each span, condition, put and adjustment of a commit.</summary>
    public const int ItemBytes = 24;

    /// <summary>The longest label, in bytes of UTF-8.</summary>
    public const int LabelBytesMax = 128;

    /// <summary>The maximum duration of a reservation, which is well below a write's timeout.</summary>
    public const int ReservationMsMax = 2000;

    /// <summary>The most spans of one reservation.</summary>
    public const int ReservationSpansMax = 64;

    /// <summary>The most bytes that the spans of one reservation have.</summary>
    public const int ReservationBytesMax = 64 << 10;

    /// <summary>The most reservations at a time. Apply enforces this, so it is part of the format.</summary>
    public const int ReservationsMax = 32;

    /// <summary>The maximum duration of a compaction pin that is not renewed: an hour.</summary>
    public const int PinMsMax = 3_600_000;

    /// <summary>The most compaction pins at a time. Apply enforces this, so it is part of the format.</summary>
    public const int PinsMax = 1024;

    /// <summary>For how long a request id is remembered: ten minutes.</summary>
    public const int RequestIdMs = 600_000;

    /// <summary>The most request ids that are remembered. Apply enforces this, so it is part of the format.</summary>
    public const int RequestIdsMax = 200_000;

    // The space reserved for a commit's header, label and fixed fields.
    private const int CommitOverheadBytes = 512;

    /// <summary>The greatest <see cref="SizeOf"/> that is sure to fit into a command.</summary>
    public static int CommitBytesMax(CommandBounds bounds)
    {
        ArgumentNullException.ThrowIfNull(bounds);
        return Math.Max(0, bounds.BytesMax - CommitOverheadBytes);
    }

    /// <summary>The size of a commit, by a rule that clients can follow without knowing the format.</summary>
    public static long SizeOf(CommitCommand commit)
    {
        ArgumentNullException.ThrowIfNull(commit);
        return commit.TouchedSpans().Sum(static span => (long)ItemBytes + span.Key.Length + span.RangeEnd.Length)
            + commit.Conditions.Sum(static condition => (long)condition.Value.Length)
            + commit.Puts.Sum(static put => (long)put.Value.Length);
    }
}
