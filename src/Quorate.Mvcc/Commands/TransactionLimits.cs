namespace Quorate.Mvcc;

/// <summary>The limits on commits, compaction pins, key reservations and request ids.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TransactionLimits
{
    /// <summary>
    /// The bytes that <c>SizeOf</c> adds for each key range, condition, put and counter adjustment of a commit.
    /// </summary>
    public const int ItemBytes = 24;

    /// <summary>The maximum length of a transaction's label, in bytes of UTF-8.</summary>
    public const int LabelBytesMax = 128;

    /// <summary>
    /// The maximum time for which a transaction can reserve keys. It is well below a write's timeout.
    /// </summary>
    public const int ReservationMsMax = 2000;

    /// <summary>The maximum number of key ranges that a transaction can reserve.</summary>
    public const int ReservationSpansMax = 64;

    /// <summary>The maximum total size, in bytes, of the key ranges in one reservation.</summary>
    public const int ReservationBytesMax = 64 << 10;

    /// <summary>
    /// The maximum number of concurrent key reservations. This limit affects the result of applying a log entry, so it
    /// is part of the log format and must be the same on all members.
    /// </summary>
    public const int ReservationsMax = 32;

    /// <summary>
    /// How long a transaction can pin a revision (protect it from compaction) without renewing the pin: an hour.
    /// </summary>
    public const int PinMsMax = 3_600_000;

    /// <summary>
    /// The maximum number of concurrent pins, each of which protects a revision from compaction. This limit affects the
    /// result of applying a log entry, so it is part of the log format and must be the same on all members.
    /// </summary>
    public const int PinsMax = 1024;

    /// <summary>For how long a request id is remembered: ten minutes.</summary>
    public const int RequestIdMs = 600_000;

    /// <summary>
    /// The maximum number of request ids remembered for detecting duplicates. This limit affects the result of applying
    /// a log entry, so it is part of the log format and must be the same on all members.
    /// </summary>
    public const int RequestIdsMax = 200_000;

    // The space reserved for a commit's header, label and fixed fields.
    private const int CommitOverheadBytes = 512;

    /// <summary>The largest commit, as measured by <see cref="SizeOf"/>, that is sure to fit into a command.</summary>
    public static int CommitBytesMax(CommandBounds bounds)
    {
        ArgumentNullException.ThrowIfNull(bounds);
        return Math.Max(0, bounds.BytesMax - CommitOverheadBytes);
    }

    /// <summary>
    /// The size of a commit for the purpose of the size limit: its keys and values, plus a fixed overhead per item.
    /// Clients can compute it without knowing how commands are encoded.
    /// </summary>
    public static long SizeOf(CommitCommand commit)
    {
        ArgumentNullException.ThrowIfNull(commit);
        return commit.TouchedSpans().Sum(static span => (long)ItemBytes + span.Key.Length + span.RangeEnd.Length)
            + commit.Conditions.Sum(static condition => (long)condition.Value.Length)
            + commit.Puts.Sum(static put => (long)put.Value.Length);
    }
}
