using Cronos;

namespace Quorate.Extensions;

/// <summary>The occurrences of a cron expression in a time zone. All results are in UTC.</summary>
internal sealed record JobSchedule(string Cron, CronExpression Expression, TimeZoneInfo Zone)
{
    private const int StandardFields = 5;
    private const int FieldsWithSeconds = 6;

    private static readonly TimeSpan Resolution = TimeSpan.FromSeconds(1);

    /// <summary>Parses an expression in UTC. It has five fields, or six with the seconds first.</summary>
    /// <exception cref="FormatException">The expression is invalid, or never occurs.</exception>
    public static JobSchedule Parse(string cron)
    {
        var fields = cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var text = string.Join(' ', fields);
        if (fields.Length is not (StandardFields or FieldsWithSeconds) && !text.StartsWith('@'))
        {
            throw new FormatException($"It has {fields.Length} fields.");
        }

        var format = fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard;
        try
        {
            var schedule = new JobSchedule(text, CronExpression.Parse(text, format), TimeZoneInfo.Utc);
            return schedule.Next(DateTimeOffset.UnixEpoch) < DateTimeOffset.MaxValue
                ? schedule
                : throw new FormatException("It never occurs.");
        }
        catch (MissingSeedException)
        {
            throw new FormatException("H is not supported.");
        }
    }

    /// <summary>Returns the first occurrence after a time, or the maximum value if there is none.</summary>
    public DateTimeOffset Next(DateTimeOffset after) =>
        Expression.GetNextOccurrence(after, Zone)?.ToUniversalTime() ?? DateTimeOffset.MaxValue;

    /// <summary>Returns the last occurrence up to <paramref name="now"/>, given an earlier one.</summary>
    /// <remarks>It bisects, because a long outage of a frequent job can miss millions of occurrences.</remarks>
    public DateTimeOffset Latest(DateTimeOffset occurrence, DateTimeOffset now)
    {
        var upper = now;
        while (upper - occurrence >= Resolution)
        {
            var middle = occurrence + ((upper - occurrence) / 2);

            // Occurrences are whole seconds, so nothing lies between this time and the middle.
            var next = Next(DateTimeOffset.FromUnixTimeSeconds(middle.ToUnixTimeSeconds()));
            if (next <= now)
            {
                occurrence = next;
            }
            else
            {
                upper = middle;
            }
        }

        return occurrence;
    }
}
