using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Salvage;

/// <summary>The output of <c>db verify</c> and <c>db salvage</c>. JSON has keys in base64, as etcdctl's does.</summary>
internal static class SalvagePrinter
{
    public static string Describe(DamageFinding finding) => finding.IsMessage
        ? finding.What.TrimEnd('.')
        : $"{finding.Path} is damaged at offset {finding.Offset}: {finding.What}"
            + (finding.Key is { } key ? $" of key {GoText.Quote(key)} at revision {finding.Revision}" : "");

    public static string ToJson(SalvageReport report) =>
        JsonSerializer.Serialize(report, SalvageJson.Default.SalvageReport);

    public static void Print(TextWriter output, SalvageReport report)
    {
        Section("Damage:", report.Damage.Select(Describe));
        Section("Lost:", report.Lost.Select(Describe).Concat(report.Gaps));
        Section("Uncertain, because the damage may have changed these keys:", report.Uncertain.Select(Describe));
        Section("Notes:", report.Notes);

        void Section(string title, IEnumerable<string> lines)
        {
            foreach (var (at, line) in lines.Index())
            {
                if (at == 0)
                {
                    output.WriteLine(title);
                }

                output.WriteLine($"  {TablePrinter.Printable(line)}");
            }
        }
    }

    private static string Describe(LostVersion lost) =>
        $"key {GoText.Quote(lost.Key.Span)} at revision {lost.Revision}: "
        + (lost.SupersededAt is { } next ? $"an old value, superseded at revision {next}" : "the current value");

    private static string Describe(UncertainKey key) => $"key {GoText.Quote(key.Key.Span)}: "
        + (key.Revision is { } revision ? $"last readable value at revision {revision}" : "no readable value");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(SalvageReport))]
internal sealed partial class SalvageJson : JsonSerializerContext;
