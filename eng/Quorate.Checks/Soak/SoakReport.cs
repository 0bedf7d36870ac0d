using static System.Net.WebUtility;

namespace Quorate.Checks;

/// <summary>Renders a soak run as one HTML page with inline SVG charts and no scripts.</summary>
internal sealed class SoakReport(Timeline timeline)
{
    private const int Width = 1200, Height = 200;
    private const string Red = "#d00";
    private static readonly string[] Colors = ["#0072b2", "#009e73", "#e69f00", "#cc79a7", "#56b4e9", "#555"];
    private readonly double _seconds = timeline.Now;

    public string Render(IEnumerable<string> summary) => $$"""
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <title>Quorate soak report</title>
        <style>
          body { font: 15px/1.4 system-ui, sans-serif; max-width: 1300px; margin: 2em auto; padding: 0 1em }
          h2 { font-size: 17px; margin: 1.2em 0 .2em }
          pre { color: {{Red}}; white-space: pre-wrap }
          text { font-size: 12px }
          path { fill: none; stroke-width: 2; stroke-linecap: round; pointer-events: none }
          td, th { padding: 1px 12px; text-align: right }
          tr > :first-child { text-align: left }
          tr:nth-child(even) { background: #f4f4f4 }
        </style>
        <h1>Soak {{(timeline.Violations.IsEmpty ? "passed" : "failed")}} after {{Clock(_seconds)}}</h1>
        <p>{{string.Join("<br>", summary.Select(HtmlEncode))}}</p>
        <pre>{{HtmlEncode(string.Join('\n', timeline.Violations))}}</pre>
        <p>Red bands are faults and gray bands are administrative tasks; point at one to see its name.
        Triangles mark stalls of the test machine. Times are minutes and seconds.</p>
        {{LatencyChart("put", "get", "large put", "watch", GoClient.Program)}}
        {{LatencyChart("lock", "election", "lease", "cache", "configuration", "health")}}
        {{UsageChart("Anonymous memory, MiB", usage => usage.MemoryMiB)}}
        {{string.Concat(ResourceMonitor.Resources.Select(resource => UsageChart(resource.Name, resource.Of)))}}
        {{Table("Calls", ["Feature", "Calls", "Failed", "p50, ms", "p99, ms", "Maximum, ms"], CallRows())}}
        {{Table("Steps", ["Step", "Start", "Duration, s", "Recovery, s", "New terms", "Failed calls"], StepRows())}}
        </html>
        """;

    private static string Clock(double seconds) => $"{(int)seconds / 60}:{(int)seconds % 60:D2}";

    private static string Table(string title, string[] header, IEnumerable<string[]> rows) =>
        $"<h2>{title}</h2><table><tr><th>{string.Join("<th>", header)}"
        + string.Concat(rows.Select(row => $"\n<tr><td>{string.Join("<td>", row.Select(HtmlEncode))}")) + "</table>";

    private IEnumerable<string[]> CallRows() =>
        from calls in timeline.Calls.GroupBy(call => call.Feature)
        let ms = calls.Select(call => 1000 * call.Seconds).Order().ToList()
        orderby calls.Key
        select new[]
        {
            calls.Key, $"{ms.Count:N0}", $"{calls.Count(call => call.Error is not null):N0}",
            $"{ms[ms.Count / 2]:N0}", $"{ms[ms.Count * 99 / 100]:N0}", $"{ms[^1]:N0}",
        };

    private IEnumerable<string[]> StepRows()
    {
        var failures = timeline.Calls.Where(call => call.Error is not null)
            .Select(call => call.Start + call.Seconds).ToList();
        return timeline.Steps.Select(step => new[]
        {
            step.Name, Clock(step.Start), $"{step.End - step.Start:F1}",
            step.Recovered is null ? "never" : $"{step.Recovered - step.End:F1}", $"{step.NewTerms}",
            $"{failures.Count(time => time >= step.Start && time < (step.Recovered ?? _seconds))}",
        });
    }

    // Draws one dot for each call, on a logarithmic scale. Merging equal dots bounds the size of the page.
    private string LatencyChart(params string[] features)
    {
        var calls = timeline.Calls.Where(call => features.Contains(call.Feature))
            .ToLookup(call => call.Error is null ? call.Feature : "failed");
        return Chart(
            "Latency", ["1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s"],
            [.. features.Zip(Colors, Dots), Dots("failed", Red)]);

        Series Dots(string name, string color) => new(name, color, string.Concat(
            calls[name].Select(call => $"M{X(call.Start)} {Y(Math.Log10(1000 * call.Seconds) / 5)}h0").Distinct()));
    }

    // Draws one line for each process, so a restart leaves a gap.
    private string UsageChart(string title, Func<Timeline.Usage, double> of)
    {
        var top = 20 * Math.Ceiling(timeline.Usages.Select(of).DefaultIfEmpty(1).Max() / 20);
        var lines = timeline.Usages.GroupBy(usage => usage.Name).Zip(Colors, (usages, color) =>
            new Series(usages.Key, color, string.Concat(usages.GroupBy(usage => usage.Pid).Select(Line))));
        return Chart(title, [.. Enumerable.Range(0, 5).Select(tick => $"{top * tick / 4}")], [.. lines]);

        string Line(IEnumerable<Timeline.Usage> life) =>
            "M" + string.Join(' ', life.Select(usage => $"{X(usage.Time)} {Y(of(usage) / top)}"));
    }

    private string Chart(string title, string[] ticks, Series[] series)
    {
        var interval = 30 * (int)Math.Ceiling(_seconds / 30 / 12);
        string[] shapes =
        [
            .. timeline.Steps.Select(step =>
                $"<rect x='{X(step.Start)}' width='{X(step.End) - X(step.Start) + 1}' height='{Height}' opacity='.12' "
                + $"fill='{(step.IsFault ? Red : "#000")}'><title>{HtmlEncode(step.Name)}</title></rect>"),
            .. ticks.Select((label, tick) => $"<g transform='translate(0 {Y(tick / (ticks.Length - 1.0))})'>"
                + $"<line x2='{Width}' stroke='#ccc'/><text x='-6' y='4' text-anchor='end'>{label}</text></g>"),
            .. Enumerable.Range(0, 1 + ((int)_seconds / interval)).Select(tick =>
                $"<text x='{X(tick * interval)}' y='{Height + 16}'>{Clock(tick * interval)}</text>"),
            .. timeline.MachineStalls.Select(time => $"<text x='{X(time) - 5}'>&#9660;</text>"),
            .. series.Select(one => $"<path stroke='{one.Color}' d='{one.Path}'/>"),
        ];
        return $"<h2>{title}</h2>"
            + string.Concat(series.Select(one => $"<span style='color: {one.Color}'>&#9679;</span> {one.Name} "))
            + $"<svg role='img' aria-label='{title}' viewBox='-60 -12 {Width + 90} {Height + 34}'>"
            + $"{string.Join('\n', shapes)}</svg>";
    }

    private int X(double time) => (int)(Width * time / _seconds);

    private static int Y(double share) => (int)(Height * (1 - Math.Clamp(share, 0, 1)));

    private sealed record Series(string Name, string Color, string Path);
}
