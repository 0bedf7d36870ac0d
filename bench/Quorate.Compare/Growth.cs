using Quorate.Eng;

namespace Quorate.Compare;

/// <summary>What a get and a put cost as the store grows, at one node of the first form.</summary>
internal sealed class Growth(Settings settings, Report report)
{
    /// <summary>Measures and prints; false when requests failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        report.Line($"One node of the form `{settings.Contenders[1].Name}`; 64 outstanding on 8 connections, all keys "
            + $"equally likely. Medians of {settings.Rounds} turns of {settings.Seconds} s.");
        report.Line();
        report.Line("| keys | MiB | gets a second | CPU µs each | puts a second | CPU µs each |");
        report.Line("|--:|--:|--:|--:|--:|--:|");
        var errors = 0L;
        for (var keys = 10_000L; keys <= settings.Keys; keys *= 10)
        {
            await using var side = new Side(settings with { Keys = (int)keys }, number: 1, nodes: 1);
            await side.StartAsync();
            errors += (await side.FillAsync()).Errors;
            var row = $"| {keys:N0} | {side.ResidentMebibytes:N0} |";
            foreach (var mix in (string[])["get=100", "put=100"])
            {
                var turns = new List<LoadReport>();
                for (var round = 1; round <= settings.Rounds; round++)
                {
                    await side.SettleAsync();
                    turns.Add(await side.Load.RunAsync(
                        "--grpc", "--mix", mix, "--connections", "8", "--keys", $"{keys}", "--seed", $"{round}",
                        "--seconds", $"{settings.Seconds}"));
                }

                errors += turns.Sum(turn => turn.Errors);
                row += $" {turns.Median(turn => turn.Operations / turn.Seconds):N0} "
                    + $"| {turns.Median(turn => turn.NodesProcessor.TotalMicroseconds / turn.Operations):F0} |";
            }

            report.Line(row);
        }

        return errors == 0;
    }
}
