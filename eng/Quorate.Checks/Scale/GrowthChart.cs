using System.Net;

namespace Quorate.Checks;

/// <summary>Draws the growth of each operation's figures as SVG, on a logarithmic scale.</summary>
internal static class GrowthChart
{
    public const string File = "docs/images/scale.svg";

    private const int Width = 720, Left = 150, Right = 690, Top = 70, RowHeight = 24, LineHeight = 18, Radius = 5;
    private const double RatioMin = 0.1, RatioMax = 100;

    private static readonly double[] GridLines = [RatioMin, 1, 10, RatioMax];

    private static readonly (string Name, string Color, Func<StepGrowth, double> Ratio)[] Series =
    [
        ("time", "#4c5bd4", static step => step.Time),
        ("memory", "#1a7f4b", static step => step.Memory),
        ("put p99", "#b35900", static step => step.PutP99),
        ("get p99", "#a3328c", static step => step.GetP99),
    ];

    public static string Draw(IReadOnlyList<StepGrowth> steps, string title)
    {
        var bottom = Top + (steps.Count * RowHeight);
        var height = bottom + (2 * LineHeight);
        List<string> lines =
        [
            $"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {Width} {height}' width='{Width}'",
            "  font-family='sans-serif' font-size='13' text-anchor='middle'>",
            "<rect width='100%' height='100%' fill='white'/>",
            Text((Left + Right) / 2, LineHeight, title),
        ];
        foreach (var ratio in GridLines)
        {
            lines.Add($"<path d='M{X(ratio)} {Top}V{bottom}' stroke='gray'/>");
            lines.Add(Text(X(ratio), bottom + LineHeight, $"× {ratio}"));
        }

        foreach (var (index, (name, color, _)) in Series.Index())
        {
            var x = Left + ((Right - Left) * ((2 * index) + 1) / (2 * Series.Length));
            lines.Add(Text(x, Top - LineHeight, $"● {name}", $"fill='{color}'"));
        }

        foreach (var (row, step) in steps.Index())
        {
            lines.AddRange(DrawRow(step, Top + (row * RowHeight) + (RowHeight / 2)));
        }

        return string.Join('\n', lines) + "\n</svg>\n";
    }

    private static IEnumerable<string> DrawRow(StepGrowth step, int y)
    {
        yield return Text(Left - LineHeight, y + Radius, step.Name, "text-anchor='end'");
        yield return $"<path d='M{Left} {y}H{Right}' stroke='#ddd'/>";
        foreach (var (_, color, ratio) in Series.Where(series => !double.IsNaN(series.Ratio(step))))
        {
            yield return $"<circle cx='{X(ratio(step))}' cy='{y}' r='{Radius}' fill='{color}' fill-opacity='0.8'/>";
        }
    }

    private static int X(double ratio) =>
        Left + (int)((Right - Left) * Math.Log(Math.Clamp(ratio, RatioMin, RatioMax) / RatioMin, RatioMax / RatioMin));

    private static string Text(int x, int y, string text, string style = "") =>
        $"<text x='{x}' y='{y}' {style}>{WebUtility.HtmlEncode(text)}</text>";
}
