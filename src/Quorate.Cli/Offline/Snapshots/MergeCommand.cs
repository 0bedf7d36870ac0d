using System.CommandLine;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Mvcc;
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

        return point?.Point == default(RestorePoint) ? null : point;
    }

    private static void ValidateOutput(string output, string[] sources)
    {
        var name = Path.GetFileName(output);
        var isPath = SnapshotInput.IsPath(output);
        if (isPath && Directory.Exists(output))
        {
            throw CommandException.Usage($"{output} is a directory; the last argument is the file to write");
        }

        var isSource = sources.Any(source => isPath && SnapshotInput.IsPath(source)
            ? Path.GetFullPath(source) == Path.GetFullPath(output)
            : source == output);
        if (isSource || BackupName.Parse(name) is not null || ChangesName.Parse(name) is not null)
        {
            throw CommandException.Usage(
                $"OUTPUT would replace a backup that its changes need: instead of {name}, use merged.db");
        }
    }

    private static void Run(
        CliContext context, MergeRequest request, string[] sources, BackupPoint? point, bool wantsJson)
    {
        using var output = request.Guard(() => new SnapshotOutput(request.Output!, request.Cipher, context));
        using var chosen = ChosenChain.Open(sources, point, request, context);
        var chain = chosen.Chain;
        Write(context, request, output, chain.State, new Revision(chain.Revision));

        var writer = output.IsStandardOutput ? context.Error : context.Out;
        writer.WriteLine(wantsJson ? ToJson(request.Output!, chosen) : TerminalText.Escape(Describe(request, chain)));
        chosen.PrintNotes(context);
    }

    private static void Write(
        CliContext context, MergeRequest request, SnapshotOutput output, BackupState merged, Revision revision)
    {
        // Do not intercept signals when writing to a pipe: there is nothing to clean up, and a write may block.
        using var stop = output.IsStream ? null : new Interruption(context, CancellationToken.None);
        var token = stop?.Token ?? CancellationToken.None;
        var totalBytes = 0L;
        request.Guard(() =>
        {
            output.Write(Copy, () => totalBytes, token);
            return totalBytes;
        });

        void Copy(Stream target)
        {
            using var counting = ProgressDisplay.Start(context, "merging", "versions");
            using var writing = new ProgressDisplay(context);
            var state = merged.ToState(revision);
            var counted = state.Versions.Select((version, done) =>
            {
                token.ThrowIfCancellationRequested();
                if (totalBytes == 0)
                {
                    counting.Report("merging", done, total: null);
                }

                return version;
            });
            state = state with { Versions = counted };
            using var machine = state.LoadWithoutValues();
            using var view = machine.OpenView();
            foreach (var (bytes, remaining) in BackupStream.Of(view, state, merged.AppliedIndex, token))
            {
                counting.Dispose();
                totalBytes = Math.Max(totalBytes, bytes.Length + remaining);
                target.Write(bytes);
                writing.Report("writing", totalBytes - remaining, totalBytes);
            }
        }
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
