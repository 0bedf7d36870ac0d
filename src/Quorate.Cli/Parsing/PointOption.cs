using System.CommandLine;
using System.Globalization;
using Quorate.Client;
using Quorate.Server.Api.Http;

namespace Quorate.Cli.Parsing;

/// <summary>An option whose value is a revision, a time or an age.</summary>
internal static class PointOption
{
    public const string Forms = "a revision, a time (2026-03-01T14:30:00Z) or an age (10m, '2h ago')";

    public static Option<HistoryPoint?> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "POINT",
        CustomParser = result =>
        {
            try
            {
                return Parse(result.Tokens.Count > 0 ? result.Tokens[^1].Value : "", TimeZoneInfo.Local);
            }
            catch (FormatException e)
            {
                result.AddError($"{name} {e.Message}");
                return null;
            }
        },
    };

    /// <summary>Parses a point. A time needs an offset, unless it means the same in UTC and in the zone.</summary>
    /// <exception cref="FormatException">The text is invalid or ambiguous.</exception>
    public static HistoryPoint Parse(string text, TimeZoneInfo zone)
    {
        var point = HistoryPoint.Parse(text);
        if (point.Time is not { DateTime: var typed } || !PointText.LacksOffset(text))
        {
            return point;
        }

        var offsets = zone.IsAmbiguousTime(typed) ? zone.GetAmbiguousTimeOffsets(typed) : [zone.GetUtcOffset(typed)];
        var time = typed.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF", CultureInfo.InvariantCulture);
        var local = offsets.Select(offset => $@"{time}{(offset < TimeSpan.Zero ? '-' : '+')}{offset:hh\:mm}");
        return offsets is [{ Ticks: 0 }] ? point : throw new FormatException(
            $"'{text}' has no time zone; write {string.Join(" or ", local)} for local time, or {time}Z for UTC");
    }

    /// <summary>
    /// Returns an error for each option value that is an unquoted two-word time, such as a date and a time of day. The
    /// parser would silently treat the second word as a key.
    /// </summary>
    public static IEnumerable<string> FindUnquoted(Command command, IEnumerable<string> args)
    {
        string[] words = [.. args.TakeWhile(static arg => arg != "--").SelectMany(static arg => arg.Split('=', 2))];
        return
            from three in words.Zip(words.Skip(1), words.Skip(2))
            where command.Options.Any(option => option is Option<HistoryPoint?> && option.Name == three.First)
            let point = $"{three.Second} {three.Third}"
            where !string.IsNullOrWhiteSpace(three.Third) && HistoryPoint.TryParse(point, out _)
            select $"a point with a space needs quotes: {three.First} '{point}'";
    }
}
