namespace Quorate.Cli.Ctl.Printing;

/// <summary>Formats sizes, durations and booleans like etcdctl.</summary>
internal static class GoUnits
{
    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    /// <summary>In powers of 1000, as in <c>4.1 kB</c> and <c>20 kB</c>.</summary>
    public static string Size(long bytes)
    {
        var unit = ($"{bytes}".Length - 1) / 3;
        var value = Math.Round(bytes / Math.Pow(1000, unit), 1, MidpointRounding.AwayFromZero);
        return unit > 0 && value < 10 ? $"{value:F1} {Units[unit]}" : $"{Math.Round(value)} {Units[unit]}";
    }

    /// <summary>Formats a duration, such as <c>1.5ms</c>.</summary>
    public static string Time(TimeSpan span) =>
        span.TotalSeconds < 1 ? $"{span.TotalMilliseconds:0.####}ms" : $"{span.TotalSeconds:0.#######}s";

    public static string Truth(bool value) => value ? "true" : "false";
}
