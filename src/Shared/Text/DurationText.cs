using System.Globalization;

namespace Shared;

/// <summary>
/// The one parser for durations in flags, variables, config files, the shell and query parameters. It accepts Go's
/// syntax (<c>500ms</c>, <c>1.5s</c>, <c>1m30s</c>), plus days, weeks, spelled-out units, spaces and any letter case.
/// </summary>
internal static class DurationText
{
    // Leaves room to add two durations without overflow.
    private const decimal TicksMax = long.MaxValue / 2;

    /// <summary>Parses one or more numbers, each with a unit. Only <c>0</c> needs none.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out TimeSpan duration)
    {
        duration = TimeSpan.Zero;
        text = text.Trim();
        if (text is "0")
        {
            return true;
        }

        // Reject "6M", which could mean minutes or months.
        if (text.IsEmpty || (text[^1] == 'M' && !text[..^1].ContainsAnyExcept("0123456789. ")))
        {
            return false;
        }

        var ticks = 0m;
        while (!text.IsEmpty)
        {
            if (!TryReadPart(ref text, out var part) || (ticks += part) > TicksMax)
            {
                return false;
            }
        }

        // Round up, because zero has a special meaning in most settings.
        duration = TimeSpan.FromTicks((long)Math.Ceiling(ticks));
        return true;
    }

    /// <summary>Parses a duration. A number without a unit gets <paramref name="defaultUnit"/>.</summary>
    public static bool TryParse(string text, string defaultUnit, out TimeSpan duration) =>
        TryParse(text.AsSpan().Trim().ContainsAnyExcept("0123456789.") ? text : text + defaultUnit, out duration);

    /// <summary>
    /// Parses a duration in .NET configuration, where <c>00:00:05</c> is valid too. A bare number is not, because
    /// <see cref="TimeSpan"/> would read it as days.
    /// </summary>
    public static bool TryParseSetting(string text, out TimeSpan duration) =>
        text.Contains(':', StringComparison.Ordinal)
            ? TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out duration)
            : TryParse(text, out duration);

    /// <summary>Writes a duration in the largest unit that divides it, such as <c>90s</c>.</summary>
    public static string Format(TimeSpan duration)
    {
        var unit = ((string[])["h", "m", "s", "ms", "ns"]).First(unit => duration.Ticks % TicksOf(unit) == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{duration.Ticks / TicksOf(unit):0}{unit}");
    }

    private static bool TryReadPart(ref ReadOnlySpan<char> text, out decimal ticks)
    {
        ticks = 0;
        var digits = text.IndexOfAnyExcept("0123456789.");
        if (digits <= 0 || !decimal.TryParse(
            text[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count))
        {
            return false;
        }

        var rest = text[digits..].TrimStart();
        var length = rest.IndexOfAny("0123456789. ") is >= 0 and var end ? end : rest.Length;
        text = rest[length..].TrimStart();
        if (TicksOf(rest[..length].ToString().ToLowerInvariant()) is not { } unit || count > TicksMax / unit)
        {
            return false;
        }

        ticks = count * unit;
        return true;
    }

    private static decimal? TicksOf(string unit) => unit switch
    {
        "ns" => 1m / TimeSpan.NanosecondsPerTick,
        "us" or "\u00b5s" or "\u03bcs" => TimeSpan.TicksPerMicrosecond,
        "ms" or "msec" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
        "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
        "d" or "day" or "days" => TimeSpan.TicksPerDay,
        "w" or "week" or "weeks" => 7 * TimeSpan.TicksPerDay,
        _ => null,
    };
}
