using System.Data;

namespace Quorate.Client;

/// <summary>Configures the isolation level, time limit and retries of a transaction.</summary>
public sealed record TransactionOptions
{
    /// <summary>Gets the options for a linearizable read-write transaction with a time limit of 5 seconds.</summary>
    public static TransactionOptions Default { get; } = new();

    /// <summary>
    /// Gets the options for a long-running transaction. It has no time limit, and protects its revision from compaction
    /// for one hour at a time.
    /// </summary>
    public static TransactionOptions Detached { get; } = new()
    {
        TimeLimit = Timeout.InfiniteTimeSpan,
        PinTime = TimeSpan.FromHours(1),
    };

    /// <summary>Gets the isolation level.</summary>
    public Isolation Isolation { get; init; }

    /// <summary>
    /// Gets a value indicating whether the transaction rejects writes. It is always true unless the isolation level is
    /// <c>Linearizable</c>. A read-only transaction requests its snapshot of the store as soon as it begins.
    /// </summary>
    public bool IsReadOnly { get => field || Isolation != Isolation.Linearizable; init; }

    /// <summary>
    /// Gets the maximum staleness for bounded-staleness reads: the transaction sees every write that was acknowledged
    /// at least this long ago. Zero allows any age.
    /// </summary>
    public TimeSpan MaxAge { get; init; }

    /// <summary>
    /// Gets the minimum revision to read, or 0 for any. The transaction waits for a lagging member to reach it.
    /// </summary>
    public long MinRevision { get; init; }

    /// <summary>
    /// Gets how long the transaction may stay open: up to 30 days, or <see cref="Timeout.InfiniteTimeSpan"/>. A commit
    /// that was sent before the limit is allowed to finish.
    /// </summary>
    /// <value>The default is 5 seconds.</value>
    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Gets how long the cluster pins the transaction's revision, which protects it from compaction. Zero disables
    /// pinning.
    /// </summary>
    /// <remarks>
    /// Once half of this time has passed, the next read or conflict check renews the pin. A pin costs one log entry,
    /// and the cluster limits its duration.
    /// </remarks>
    public TimeSpan PinTime { get; init; }

    /// <summary>Gets a value indicating whether the transaction has priority over conflicting writers.</summary>
    /// <remarks>
    /// The transaction reserves each key range before reading it. Other writers to that range wait until the
    /// transaction commits, but at most for <see cref="TransactionLimits.ReservationTime"/>. Reserving a new range
    /// costs one log entry. It also advances the revision that the transaction reads, to one at which its earlier reads
    /// are still valid.
    /// </remarks>
    public bool HasPriority { get; init; }

    /// <summary>
    /// Gets whether conflicts are detected before the commit. Only the first 1,024 ranges read are watched.
    /// </summary>
    public EarlyConflict EarlyConflict { get; init; }

    /// <summary>
    /// Gets the label that identifies the transaction in conflict reports and in the list of open transactions.
    /// </summary>
    public string Label { get; init; } = "";

    /// <summary>Gets the retry policy that <see cref="ITransactionClient.RunAsync"/> uses.</summary>
    public RetryOptions Retry { get; init; } = new();

    /// <summary>Returns the options that correspond to a SQL isolation level.</summary>
    public static TransactionOptions For(IsolationLevel level) => new()
    {
        Isolation = level switch
        {
            IsolationLevel.ReadUncommitted => Isolation.Uncommitted,
            IsolationLevel.ReadCommitted => Isolation.EventualCommitted,
            IsolationLevel.RepeatableRead => Isolation.Eventual,
            _ => Isolation.Linearizable,
        },
    };

    /// <summary>What is wrong with these options; null when nothing is.</summary>
    internal string? Fault => this switch
    {
        _ when TimeLimit != Timeout.InfiniteTimeSpan && TimeLimit.TotalDays is <= 0 or > 30 =>
            "the time limit must be greater than 0 and at most 30 days, or infinite",
        { MaxAge.Ticks: < 0 } or { PinTime.Ticks: < 0 } or { MinRevision: < 0 } =>
            "the maximum age, the pin time and the minimum revision must not be negative",
        { MaxAge.Ticks: > 0, Isolation: not Isolation.BoundedStaleness } =>
            "a maximum age is only valid with bounded staleness",
        { Isolation: not Isolation.Linearizable } when HasPriority || PinTime > TimeSpan.Zero =>
            "only a linearizable transaction can have priority or a pin",
        { Retry: { Tries: < 1 } or { FirstPause.Ticks: < 0 } or { PauseMax.Ticks: < 0 } } =>
            "at least one attempt is required, and retry delays must not be negative",
        _ => null,
    };
}
