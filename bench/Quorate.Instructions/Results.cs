using System.Globalization;

namespace Quorate.Instructions;

/// <summary>The table of counts, and the comparison with the table of an earlier run.</summary>
internal sealed class Results(string recordedPage)
{
    public const int RisePercentMax = 5;

    public const string Header = """
        | Workload | Instructions | At the leader | Allocated bytes |
        |---|--:|--:|--:|
        """;

    public static string FormatRow(string workload, Cost cost) =>
        $"| {workload} | {cost.Instructions:N0} | {cost.LeaderInstructions:N0} | {cost.AllocatedBytes:N0} |";

    /// <summary>A workload passes only if it has a recorded count, and has not risen too far above it.</summary>
    public (bool HasPassed, string Message) Compare(string workload, long count)
    {
        var recorded = FindRecorded(workload);
        if (recorded == 0)
        {
            return (false, "FAILED: it has no recorded count. Record one with --keep.");
        }

        var change = $"{(double)count / recorded - 1:+0.0%;-0.0%;0.0%} from {recorded:N0}";
        return count * 100 <= recorded * (100 + RisePercentMax)
            ? (true, change)
            : (false, $"FAILED: {change}. The limit is +{RisePercentMax}%.");
    }

    private long FindRecorded(string workload) =>
        recordedPage.Split('\n').Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .FirstOrDefault(cells => cells is [_, var name, ..] && name == workload) is [_, _, var text, ..]
        && long.TryParse(text, NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var count) ? count : 0;
}
