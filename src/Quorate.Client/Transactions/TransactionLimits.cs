namespace Quorate.Client;

/// <summary>The limits that a cluster places on transactions.</summary>
/// <param name="CommitBytes">
/// The maximum size of a commit: its keys, range ends and values, plus the overhead per item.
/// </param>
/// <param name="ItemBytes">The overhead in bytes of each range read, remove, put and adjustment.</param>
/// <param name="ReservationTime">How long a transaction with priority can make other writers wait.</param>
/// <param name="ReservationRanges">The maximum number of separate ranges in a reservation.</param>
/// <param name="PinTime">The maximum time that a compaction pin lasts without being renewed.</param>
/// <param name="RequestIdTime">The maximum time for which a resent commit is recognized as a duplicate.</param>
public sealed record TransactionLimits(
    long CommitBytes,
    long ItemBytes,
    TimeSpan ReservationTime,
    long ReservationRanges,
    TimeSpan PinTime,
    TimeSpan RequestIdTime);
