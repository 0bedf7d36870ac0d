namespace Quorate.Client;

/// <summary>What a cluster allows a transaction.</summary>
/// <param name="CommitBytes">The size of a commit at most: its keys, range ends and values, and its items.</param>
/// <param name="ItemBytes">What each range read, remove, put and adjust adds to that size.</param>
/// <param name="ReservationTime">How long priority lasts.</param>
/// <param name="ReservationRanges">How many separate ranges a reservation has at most.</param>
/// <param name="PinTime">How long a pin lasts at most, unless it is renewed.</param>
/// <param name="RequestIdTime">How long a commit is recognised at most when it is sent again.</param>
public sealed record TransactionLimits(
    long CommitBytes,
    long ItemBytes,
    TimeSpan ReservationTime,
    long ReservationRanges,
    TimeSpan PinTime,
    TimeSpan RequestIdTime);
