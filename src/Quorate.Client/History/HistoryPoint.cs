using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Quorate.Client;

/// <summary>
/// Specifies a point in history: a revision, a time or an age. A time selects the last revision at or before it. The
/// default value is <see cref="Now"/>.
/// </summary>
[JsonConverter(typeof(HistoryPointJsonConverter))]
public readonly partial record struct HistoryPoint : IParsable<HistoryPoint>
{
    private const string AgoSuffix = "ago";

    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFK", "yyyyMMdd'T'HHmmss.FFFK",
    ];

    /// <summary>Gets the point that selects the current revision.</summary>
    public static HistoryPoint Now => default;

    /// <summary>Gets the revision, or null if the point was not specified as a revision.</summary>
    public long? Revision { get; private init; }

    /// <summary>
    /// Gets the time in UTC and in whole milliseconds, or null if the point was not specified as a time.
    /// </summary>
    public DateTimeOffset? Time { get; private init; }

    /// <summary>Gets the age in whole milliseconds, or null if the point was not specified as an age.</summary>
    public TimeSpan? Age { get; private init; }

    /// <summary>Creates the point just after a revision was written.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The revision is less than 1.</exception>
    public static HistoryPoint AtRevision(long revision)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(revision);
        return new() { Revision = revision };
    }

    /// <summary>Creates the point at a time.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is before 1970.</exception>
    public static HistoryPoint AtTime(DateTimeOffset time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, DateTimeOffset.UnixEpoch);
        return new() { Time = DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()) };
    }

    /// <summary>
    /// Creates a point at the given age before the cluster's current time. It is evaluated again on each use.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The age is negative.</exception>
    public static HistoryPoint Ago(TimeSpan age)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(age, TimeSpan.Zero);
        return new() { Age = TimeSpan.FromMilliseconds(age.Ticks / TimeSpan.TicksPerMillisecond) };
    }

    /// <summary>
    /// Parses a revision (<c>42</c>), an RFC 3339 time or date (<c>2026-03-01T14:30:00Z</c>, <c>2026-03-01</c>), an age
    /// (<c>10m ago</c>, <c>2h</c>, <c>30d</c>) or <c>now</c>. A time without an offset is in UTC.
    /// </summary>
    /// <exception cref="FormatException">The text is none of these.</exception>
    public static HistoryPoint Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return TryParse(text, out var point) ? point : throw new FormatException(
            $"'{text}' is not a revision (42), a time (2026-03-01T14:30:00Z) or an age (10m, '2h ago')");
    }

    /// <summary>Like <see cref="Parse"/>, but returns whether the text is valid.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out HistoryPoint point)
    {
        text = text?.Trim() ?? "";
        var parsed = text.Equals("now", StringComparison.OrdinalIgnoreCase) ? Now
            : text.All(char.IsAsciiDigit) ? ParseRevision(text)
            : ParseAge(text) ?? ParseTime(text);
        point = parsed ?? default;
        return parsed is not null;
    }

    /// <summary>Returns text that <see cref="Parse"/> converts to the same point.</summary>
    public override string ToString() =>
        Revision?.ToString(CultureInfo.InvariantCulture)
        ?? Time?.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
        ?? (Age is { } age ? $"{DurationText.Format(age)} {AgoSuffix}" : "now");

    static HistoryPoint IParsable<HistoryPoint>.Parse(string s, IFormatProvider? provider) => Parse(s);

    static bool IParsable<HistoryPoint>.TryParse(
        [NotNullWhen(true)] string? s, IFormatProvider? provider, out HistoryPoint result) => TryParse(s, out result);

    private static HistoryPoint? ParseRevision(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) && revision > 0
            ? AtRevision(revision)
            : null;

    private static HistoryPoint? ParseAge(string text) => DurationText.TryParse(
        text.EndsWith(AgoSuffix, StringComparison.OrdinalIgnoreCase) ? text[..^AgoSuffix.Length] : text, out var age)
        ? Ago(age)
        : null;

    private static HistoryPoint? ParseTime(string text)
    {
        text = text.ToUpperInvariant().Replace("UTC", "Z", StringComparison.Ordinal);
        return DateTimeOffset.TryParseExact(
            Insignificant().Replace(text, "").Replace(' ', 'T'), TimeFormats, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal, out var time) && time >= DateTimeOffset.UnixEpoch
            ? AtTime(time)
            : null;
    }

    // Matches what parsing ignores in a time: digits below a millisecond, and a space before the offset.
    [GeneratedRegex(@"(?<=\.[0-9]{3})[0-9]+| (?=[Z+-])")]
    private static partial Regex Insignificant();
}
