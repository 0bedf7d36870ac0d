using System.CommandLine;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Server;
using Command = System.CommandLine.Command;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// <c>quorate snapshot merge SOURCE... OUTPUT</c>: combines a backup and the changes since into an ordinary backup.
/// </summary>
internal static class MergeCommand
{
    public static Command Create(CliContext context)
    {
        var source = BackupSources.CreateArgument();
        source.CustomParser = static result =>
        {
            // Leave the last word for OUTPUT.
            result.OnlyTake(Math.Max(1, result.Tokens.Count - 1));
            return [.. result.Tokens.Select(static token => token.Value)];
        };
        var output = new Argument<string>("OUTPUT")
        {
            Description = "The backup to write: a file, s3://BUCKET/KEY, or - for a pipe; *.gz is compressed.",
        };
        var at = PointOption.Create(OpenChain.AtOption, $"Stop at {PointOption.Forms}. [default: the newest change]");
        var key = BackupKeyOption.ForMerging();
        var json = new Option<bool>("--json") { Description = "Print one JSON object." };
        CommandParser.RejectEmpty(output);
        var command = new Command("merge", "Write the newest saved state, or that of a point, as one backup.")
        {
            source, output, at, key, json,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var sources = BackupSources.Read(parsed.GetRequiredValue(source), context);
            var target = HomePath.Expand(parsed.GetRequiredValue(output), context.Environment);
            var request = new MergeRequest(target, key.Load(parsed, context), parsed.GetValue(key));
            ValidateOutput(target, sources);
            Run(context, request, sources, ReadPoint(parsed.GetValue(at), context), parsed.GetValue(json));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static BackupPoint? ReadPoint(Client.HistoryPoint? given, CliContext context)
    {
        var point = given is { } value ? new BackupPoint(value, context) : null;
        if (point?.Point.Time > context.Time.GetUtcNow())
        {
            throw CommandException.Usage(
                $"{OpenChain.AtOption} {point.Text} is in the future; check its time zone, or omit it for the newest "
                + "state");
        }

        var meansNewest = point?.Point == default(RestorePoint);
        return meansNewest ? null : point;
    }

    private static void ValidateOutput(string output, string[] sources)
    {
        var name = Path.GetFileName(output);
        if (SnapshotInput.IsPath(output) && Directory.Exists(output))
        {
            throw CommandException.Usage($"{output} is a directory; the last argument is the file to write");
        }

        var isSource = sources.Any(source => IsSameFile(source, output));
        var hasScheduledName = BackupName.Parse(name) is not null || ChangesName.Parse(name) is not null;
        if (isSource || hasScheduledName)
        {
            throw CommandException.Usage(
                $"OUTPUT would replace a backup that its changes need: instead of {name}, use merged.db");
        }
    }

    private static bool IsSameFile(string one, string other) => SnapshotInput.IsPath(one) && SnapshotInput.IsPath(other)
        ? Path.GetFullPath(one) == Path.GetFullPath(other)
        : one == other;

    private static void Run(
        CliContext context, MergeRequest request, string[] sources, BackupPoint? point, bool wantsJson)
    {
        using var output = request.Guard(() => new SnapshotOutput(request.Output!, request.Cipher, context));
        using var chosen = ChosenChain.Open(sources, point, request, context);
        var chain = chosen.Chain;
        request.Guard(() => new MergedBackupWriter(chain, context).Write(output));

        var writer = output.IsStandardOutput ? context.Error : context.Out;
        writer.WriteLine(wantsJson ? ToJson(request.Output!, chosen) : TerminalText.Escape(Describe(request, chain)));
        chosen.PrintNotes(context);
    }

    private static string Describe(MergeRequest request, OpenChain chain) =>
        $"Merged {(chain.HasBase ? "a base" : "the backup")} and {Plural.Of(chain.Increments, "increment")} into "
        + $"{(request.Output == "-" ? "standard output" : request.Output)} at revision {chain.Revision}"
        + (chain.TakenAt is { } time ? $"; the last file is from {time.UtcDateTime:s}Z" : "");

    private static string ToJson(string output, ChosenChain chosen) => EtcdJson.Object(json =>
    {
        var chain = chosen.Chain;
        json.WriteString("path", output);
        json.WriteNumber("revision", chain.Revision);
        json.WriteNumber("increments", chain.Increments);
        json.WriteString("source", chain.Source);
        if (chain.TakenAt is { } time)
        {
            json.WriteString("takenAt", $"{time.UtcDateTime:s}Z");
        }
    });
}
