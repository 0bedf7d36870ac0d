using System.Net;

namespace Quorate.Compare;

/// <summary>Draws latency against rate as SVG, with one panel for each percentile.</summary>
internal static class LatencyChart
{
    public const string File = "docs/images/latency.svg";

    private const int PanelWidth = 260;
    private const int Height = 300;
    private const int Left = 40;
    private const int Right = 220;
    private const int Top = 70;
    private const int Bottom = 250;
    private const int LineHeight = 18;

    private static readonly string[] Colors = ["#b35900", "#4c5bd4", "#1a7f4b"];

    public static string Draw(IReadOnlyList<RateResult> results)
    {
        var width = PanelWidth * RateResult.Percentiles.Length;
        List<string> lines =
        [
            $"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {width} {Height}' width='{width}'",
            "  font-family='sans-serif' font-size='13' text-anchor='middle'>",
            "<rect width='100%' height='100%' fill='white'/>",
        ];
        foreach (var (panel, percentile) in RateResult.Percentiles.Index())
        {
            lines.Add($"<g transform='translate({panel * PanelWidth})'>");
            lines.AddRange(DrawPanel(results, percentile));
            lines.Add("</g>");
        }

        return string.Join('\n', lines) + "\n</svg>\n";
    }

    private static IEnumerable<string> DrawPanel(IReadOnlyList<RateResult> results, double percentile)
    {
        var latencyMax = results.Max(LatencyOf);
        var rateMax = results.Max(static one => one.PerSecond);
        yield return Text(PanelWidth / 2, LineHeight, $"p{percentile} of all requests, ms");
        yield return $"<path d='M{Left} {Top}V{Bottom}H{Right}' fill='none' stroke='gray'/>";
        yield return Text(Left / 2, Top, $"{latencyMax:F1}");
        yield return Text(Left / 2, Bottom, "0");
        yield return Text(PanelWidth / 2, Bottom + (2 * LineHeight), "requests per second");
        foreach (var one in results.DistinctBy(static one => one.PerSecond))
        {
            yield return Text(X(one), Bottom + LineHeight, $"{one.PerSecond:N0}");
        }

        foreach (var (index, series) in results.GroupBy(static one => one.Contender).Index())
        {
            var color = Colors[index % Colors.Length];
            var points = string.Join(' ', series.Select(one => $"{X(one)},{Y(one)}"));
            yield return $"<polyline points='{points}' fill='none' stroke='{color}' stroke-width='2'/>";
            yield return Text(PanelWidth / 2, (index + 2) * LineHeight, series.Key, color);
            foreach (var one in series)
            {
                yield return $"<circle cx='{X(one)}' cy='{Y(one)}' r='4' fill='{color}'/>";
            }
        }

        double LatencyOf(RateResult one) => one.MillisecondsAt(RateResult.AllRequests, percentile);

        int X(RateResult one) => Left + ((Right - Left) * one.PerSecond / rateMax);

        int Y(RateResult one) => Bottom - (int)((Bottom - Top) * LatencyOf(one) / latencyMax);
    }

    private static string Text(int x, int y, string text, string color = "black") =>
        $"<text x='{x}' y='{y}' fill='{color}'>{WebUtility.HtmlEncode(text)}</text>";
}
