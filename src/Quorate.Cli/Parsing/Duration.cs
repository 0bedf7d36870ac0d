using System.CommandLine;
using System.CommandLine.Parsing;
using Shared;

namespace Quorate.Cli.Parsing;

/// <summary>
/// Parses the timeouts and TTLs of client commands, such as <c>1m30s</c>. A number without a unit means seconds.
/// </summary>
internal static class Duration
{
    /// <summary>The text that completes an error message of the form "VALUE is not ...".</summary>
    public const string Expected = "a duration such as 250ms, 5s or 1m30s (at most 7d)";

    // The longest timeout accepted. Some timers are set to the sum of several timeouts, and that sum must stay below
    // the timer limit of about 24 days.
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(7);

    /// <summary>Parses a timeout.</summary>
    public static bool TryParse(string text, out TimeSpan duration) =>
        DurationText.TryParse(text, "s", out duration) && duration <= TimeoutMax;

    /// <summary>An option whose value is a duration; null if it is not given.</summary>
    public static Option<TimeSpan?> Option(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DURATION",
        CustomParser = result =>
        {
            var text = result.Tokens.Count > 0 ? result.Tokens[^1].Value : "";
            if (!TryParse(text, out var duration))
            {
                result.AddError($"{name} '{text}' is not {Expected}");
            }

            return duration;
        },
    };

    /// <summary>An option whose value is a TTL in whole seconds; 0 if it is not given and has no default.</summary>
    public static Option<long> TtlOption(
        string name, string description, long defaultSeconds = 0, long maxSeconds = long.MaxValue) => new(name)
        {
            Description = description,
            HelpName = "DURATION",
            DefaultValueFactory = defaultSeconds == 0 ? null : _ => defaultSeconds,
            CustomParser = result => ParseTtl(result, name, maxSeconds),
        };

    /// <summary>Parses the TTL of an option or argument into whole seconds, or adds an error.</summary>
    public static long ParseTtl(ArgumentResult result, string name, long maxSeconds = long.MaxValue)
    {
        var text = result.Tokens.Count > 0 ? result.Tokens[^1].Value : "";
        var isValid = DurationText.TryParse(text, "s", out var ttl);
        var (seconds, fraction) = Math.DivRem(ttl.Ticks, TimeSpan.TicksPerSecond);
        var problem = !isValid && text.Length > 0 && text.All(char.IsAsciiDigit) ? "is too long"
            : !isValid ? "is not a duration such as 30s, 5m or 7d"
            : fraction != 0 ? "is not a whole number of seconds"
            : seconds > maxSeconds ? $"is too long: the maximum is {maxSeconds}s"
            : null;
        if (problem is not null)
        {
            result.AddError($"{name} '{text}' {problem}");
        }

        return seconds;
    }
}
