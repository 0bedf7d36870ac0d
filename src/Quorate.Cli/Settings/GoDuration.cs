using System.Globalization;

namespace Quorate.Cli.Settings;

/// <summary>Spans of time as etcd's flags have them: <c>1h30m</c>, <c>500ms</c>.</summary>
internal static class GoDuration
{
    private static readonly (string Unit, double Seconds)[] Units =
        [("ns", 1e-9), ("us", 1e-6), ("µs", 1e-6), ("ms", 0.001), ("h", 3600), ("m", 60), ("s", 1)];

    public static bool TryParse(string text, out TimeSpan span)
    {
        span = TimeSpan.Zero;
        while (text.Length > 0)
        {
            var digits = text.TakeWhile(static letter => char.IsAsciiDigit(letter) || letter == '.').Count();
            var (unit, seconds) = Array.Find(
                Units, each => text.AsSpan(digits).StartsWith(each.Unit, StringComparison.Ordinal));
            if (unit is null
                || !double.TryParse(
                    text.AsSpan(0, digits), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count)
                || count * seconds > TimeSpan.MaxValue.TotalSeconds / 2)
            {
                return false;
            }

            span += TimeSpan.FromSeconds(count * seconds);
            text = text[(digits + unit.Length)..];
        }

        return true;
    }
}
