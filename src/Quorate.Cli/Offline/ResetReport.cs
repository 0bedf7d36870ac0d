using Quorate.Cli.Terminal;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Cli.Offline;

/// <summary>Prints a directory's identity and contents before they are erased.</summary>
internal static class ResetReport
{
    public static void Print(TextWriter output, DataDirectory directory)
    {
        var who = TablePrinter.Printable($"{directory.Identity}");
        output.WriteLine($"{directory.Path} is the data directory of {who}:");
        output.WriteLine($"  size       {directory.MeasureBytes()} bytes");
        foreach (var line in Contents(directory))
        {
            output.WriteLine($"  {line}");
        }

        output.WriteLine("All of this will be deleted. The node gets a new identity and belongs to no cluster.");
        if (!directory.Identity.IsUnconfigured)
        {
            output.WriteLine(
                "Its cluster will count this member as down until you remove or replace it there.");
            output.WriteLine("Continue only if that cluster has a quorum without it, or a backup has this data.");
        }
    }

    private static IReadOnlyList<string> Contents(DataDirectory directory)
    {
        DirectorySurvey survey;
        try
        {
            survey = DirectorySurvey.Read(directory);
        }
        catch (StorageException e)
        {
            // Damage is often the reason for a reset, so it is reported without failing the command.
            return [$"contents   cannot be read: {TablePrinter.Printable(e.Message)}"];
        }

        return
        [
            survey.Entries > 0
                ? $"log        {survey.Entries} entries, up to {survey.Last.Index} of term {survey.Last.Term}"
                : "log        no entries",
            survey.Snapshots.Count > 0
                ? $"snapshots  {survey.Snapshots.Count}, the newest at entry {survey.Snapshots[0].Last.Index}"
                : "snapshots  none",
            .. survey.Segments.Count > 0 ? [$"segments   {Segments(survey)}"] : Array.Empty<string>(),
            .. survey.Warnings.Select(static warning => $"warning    {TablePrinter.Printable(warning)}"),
            $"members    {Members(survey.Roster)}",
            .. survey.Roster.Members.Count == 1
                ? ["warning    no other member has this data; `quorate db salvage DIR FILE` saves a backup"]
                : Array.Empty<string>(),
        ];
    }

    private static string Segments(DirectorySurvey survey) =>
        $"{survey.Segments.Count} with {survey.Segments.Sum(static segment => segment.FileBytes)} bytes of keys and "
        + "values";

    private static string Members(Roster roster) => roster.Members.Count > 0
        ? TablePrinter.Printable(string.Join(", ", roster.Members.Select(member => $"\"{member.Name}\"")))
        : "none";
}
