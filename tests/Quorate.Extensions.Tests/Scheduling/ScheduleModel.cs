namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>Finds occurrences minute by minute, without Cronos, in a zone with daylight saving time.</summary>
/// <param name="Cron">The expression.</param>
/// <param name="Matches">Whether the expression matches a local hour and minute.</param>
/// <param name="IsInterval">Whether it occurs in both passes of the hour that is repeated in autumn.</param>
internal sealed record ScheduleModel(string Cron, Func<int, int, bool> Matches, bool IsInterval)
{
    /// <summary>When 02:00 becomes 03:00.</summary>
    public static readonly DateTimeOffset Spring = new(2027, 3, 28, 1, 0, 0, TimeSpan.Zero);

    /// <summary>When 03:00 becomes 02:00.</summary>
    public static readonly DateTimeOffset Autumn = new(2027, 10, 31, 1, 0, 0, TimeSpan.Zero);

    public static readonly ScheduleModel[] All =
    [
        new("30 2 * * *", static (hour, minute) => (hour, minute) == (2, 30), IsInterval: false),
        new("0 * * * *", static (_, minute) => minute == 0, IsInterval: true),
        new("*/20 1-3 * * *", static (hour, minute) => hour is >= 1 and <= 3 && minute % 20 == 0, IsInterval: true),
    ];

    // A custom zone needs no time zone database.
    public static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone(
        "Test", TimeSpan.FromHours(1), "Test", "Winter", "Summer",
        [
            TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
                DateTime.MinValue.Date, DateTime.MaxValue.Date, TimeSpan.FromHours(1),
                TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 2, 0, 0), 3, 28),
                TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 3, 0, 0), 10, 31)),
        ]);

    public DateTimeOffset Latest(DateTimeOffset now)
    {
        var minute = DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds() / 60 * 60);
        while (!Occurs(minute))
        {
            minute = minute.AddMinutes(-1);
        }

        return minute;
    }

    private bool Occurs(DateTimeOffset utc)
    {
        if (utc == Spring && Enumerable.Range(0, 60).Any(minute => Matches(2, minute)))
        {
            return true;
        }

        var local = utc.AddHours(utc >= Spring && utc < Autumn ? 2 : 1);
        var isRepeated = utc >= Autumn && utc < Autumn.AddHours(1);
        return Matches(local.Hour, local.Minute) && (IsInterval || !isRepeated);
    }
}
