using System.Text;
using System.Text.Json;

namespace Quorate.Load;

/// <summary>The result of one phase of a run, printable as a table or as JSON.</summary>
internal sealed class LoadResult(TimeSpan elapsed, TimeSpan cpuTime, Tally tally)
{
    private static readonly (string Name, double Share)[] Shares = [("p50", 0.5), ("p99", 0.99), ("p999", 0.999)];

    private long Done => tally.Done;

    /// <summary>Whether no request was rejected or had an unknown outcome.</summary>
    public bool IsClean => tally.RefusedCount == 0 && tally.UnknownCount == 0;

    /// <summary>
    /// Adds other operation statistics from the same period to this result, and returns this instance.
    /// </summary>
    public LoadResult With(IEnumerable<Tally> others)
    {
        foreach (var other in others)
        {
            tally.Add(other);
        }

        return this;
    }

    public string ToText()
    {
        var text = new StringBuilder();
        text.AppendLine($"{Done:N0} operations in {elapsed.TotalSeconds:F2} s: {PerSecond(Done):N0} a second");
        foreach (var (name, kind) in Mix.Kinds)
        {
            AppendTimes(text, name, tally.TimesOf(kind));
        }

        if (tally.Told > 0)
        {
            text.AppendLine($"told   {tally.Told,12:N0}  {PerSecond(tally.Told),10:N0}/s  events");
        }

        if (tally.Conflicts > 0)
        {
            text.AppendLine($"conflicts  {tally.Conflicts:N0}");
        }

        AppendErrors(text, "refused", tally.RefusedCount, tally.Refused);
        AppendErrors(text, "unknown", tally.UnknownCount, tally.Unknown);
        return text.ToString();
    }

    public string ToJson()
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteNumber("seconds", Math.Round(elapsed.TotalSeconds, 3));
            json.WriteNumber("operations", Done);
            json.WriteNumber("perSecond", Math.Round(PerSecond(Done), 1));
            foreach (var (name, kind) in Mix.Kinds)
            {
                WriteTimes(json, name, tally.TimesOf(kind));
            }

            json.WriteNumber("missing", tally.Missing);
            json.WriteNumber("conflicts", tally.Conflicts);
            json.WriteNumber("told", tally.Told);
            WriteErrors(json, "refused", tally.Refused);
            WriteErrors(json, "unknown", tally.Unknown);
            json.WriteNumber("processorSeconds", Math.Round(cpuTime.TotalSeconds, 3));
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private double PerSecond(long count) => count / elapsed.TotalSeconds;

    private void AppendTimes(StringBuilder text, string name, Latencies times)
    {
        if (times.Count > 0)
        {
            var shares = string.Join(
                "  ", Shares.Select(at => $"{at.Name} {Milliseconds(times.Percentile(at.Share)):F3}"));
            text.AppendLine(
                $"{name,-5}  {times.Count,12:N0}  {PerSecond(times.Count),10:N0}/s  {shares}  "
                + $"max {Milliseconds(times.Max):F3} ms");
        }
    }

    private static void AppendErrors(
        StringBuilder text, string name, long count, SortedDictionary<string, long> errors)
    {
        var detail = string.Join(", ", errors.Select(error => $"{error.Key}: {error.Value:N0}"));
        text.AppendLine(count == 0 ? $"{name}  0" : $"{name}  {count:N0} ({detail})");
    }

    private void WriteTimes(Utf8JsonWriter json, string name, Latencies times)
    {
        json.WriteStartObject(name);
        json.WriteNumber("count", times.Count);
        json.WriteNumber("perSecond", Math.Round(PerSecond(times.Count), 1));
        foreach (var (share, at) in Shares)
        {
            json.WriteNumber(share + "Ms", Milliseconds(times.Percentile(at)));
        }

        json.WriteNumber("maxMs", Milliseconds(times.Max));
        json.WriteEndObject();
    }

    private static void WriteErrors(Utf8JsonWriter json, string name, SortedDictionary<string, long> errors)
    {
        json.WriteStartObject(name);
        foreach (var (code, times) in errors)
        {
            json.WriteNumber(code, times);
        }

        json.WriteEndObject();
    }

    private static double Milliseconds(long nanoseconds) => Math.Round(nanoseconds / 1e6, 3);
}
