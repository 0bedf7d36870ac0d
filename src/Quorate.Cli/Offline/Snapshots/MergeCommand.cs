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
/// <c>quorate snapshot merge BACKUP OUTPUT</c>: combines a backup and the changes since into an ordinary backup.
/// </summary>
internal static class MergeCommand
{
    private const string AtOption = "--at";

    public static Command Create(CliContext context)
    {
        var source = new Argument<string>("BACKUP")
        {
            Description = "A backup, or the last file to merge from its .changes folder; a path or s3://BUCKET/KEY.",
        };
        var output = new Argument<string>("OUTPUT")
        {
            Description = "The backup to write: a file, s3://BUCKET/KEY, or - for a pipe; *.gz is compressed.",
        };
        var at = PointOption.Create(AtOption, $"Stop at {PointOption.Forms}. [default: the newest change]");
        var key = BackupKeyOption.ForMerging();
        var json = new Option<bool>("--json") { Description = "Print one JSON object." };
        CommandParser.RejectEmpty(source);
        CommandParser.RejectEmpty(output);
        var command = new Command("merge", "Combine a backup and the changes that were saved since into one backup.")
        {
            source, output, at, key, json,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var request = new MergeRequest(
                HomePath.Expand(parsed.GetRequiredValue(source), context.Environment),
                HomePath.Expand(parsed.GetRequiredValue(output), context.Environment), key.Load(parsed, context),
                parsed.GetValue(key));
            request.Validate();
            var point = parsed.GetValue(at) is { } given ? new BackupPoint(given, context) : null;
            Run(context, request, point, parsed.GetValue(json));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static void Run(CliContext context, MergeRequest request, BackupPoint? point, bool wantsJson)
    {
        using var output = request.Guard(() => new SnapshotOutput(request.Output, request.Cipher, context));
        using var folder = new ChangesFolder(request.Source, context);
        var files = folder.List();
        var names = ChangesName.Of(files);
        var backup = BackupName.Parse(Path.GetFileName(request.Source));
        var last = folder.Named ?? FindLast(backup, names, point);
        using var chain = new ChainReader(context, request, folder, names);
        var merged = request.Guard(() => chain.Read(last));
        var revision = request.Guard(() => point is null ? merged.Revision.Value : Resolve(point));
        Write(context, request, output, merged, new Revision(revision));

        var result = new Result(request.Output, revision, chain.Increments, last?.TakenAt ?? backup?.TakenAt)
        {
            Source = last is null ? request.Source : folder.PathOf(last),
            HasBase = chain.HasBase,
        };
        var writer = output.IsStandardOutput ? context.Error : context.Out;
        writer.WriteLine(wantsJson ? result.ToJson() : TerminalText.Escape(result.Describe()));
        var notes = new MergeNotes(folder, files, source => request.Suggest(source, context));
        var others = point is null && folder.Named is null && result.TakenAt is { } takenAt
            ? notes.OfOtherBackups(revision, takenAt)
            : [];
        foreach (var note in notes.OfFolder().Concat(others))
        {
            context.Error.WriteLine(TerminalText.Escape($"note: {note}"));
        }

        long Resolve(BackupPoint at)
        {
            if (at.Revision > merged.Revision.Value)
            {
                throw CommandException.Usage($"{AtOption} {at.Revision} is after the last revision, {merged.Revision}");
            }

            try
            {
                return at.Resolve(merged, AtOption, static _ => "");
            }
            catch (CommandException outside)
            {
                // The store was compacted beyond the point by the time of that file.
                var advice = names.TakeWhile(name => last is not null && name != last).LastOrDefault() is { } earlier
                    ? $"for the last state before that, at revision {earlier.Revision}, run "
                        + $"`{request.Suggest(folder.PathOf(earlier), context)}`"
                    : last is null ? "use an earlier backup" : "restore the backup itself for the state before that";
                throw CommandException.Usage($"{outside.Message}; {advice}");
            }
        }
    }

    // Returns the first file that reaches the point, or else the newest one. Null stands for the backup itself.
    private static ChangesName? FindLast(BackupName? backup, List<ChangesName> names, BackupPoint? point)
    {
        if (backup is not null && Reaches(backup.Revision, backup.TakenAt))
        {
            return null;
        }

        // After a rollback, a revision occurs twice.
        var candidates = point?.Revision is null ? names : names[MergeNotes.FindLastBranch(names)..];
        return candidates.Find(name => Reaches(name.Revision, name.TakenAt)) ?? names.LastOrDefault();

        bool Reaches(long revision, DateTimeOffset takenAt) =>
            revision >= point?.Revision || takenAt.ToUnixTimeMilliseconds() > point?.UnixMs;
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

    // TakenAt is that of the last file, and is unknown for a backup that was not scheduled.
    private sealed record Result(string Path, long Revision, int Increments, DateTimeOffset? TakenAt)
    {
        public required string Source { get; init; }

        public required bool HasBase { get; init; }

        public string Describe() =>
            $"Merged {(HasBase ? "a base" : "the backup")} and {Plural.Of(Increments, "increment")} into "
            + $"{(Path == "-" ? "standard output" : Path)} at revision {Revision}"
            + (TakenAt is { } time ? $"; the last file is from {time.UtcDateTime:s}Z" : "");

        public string ToJson() => EtcdJson.Object(json =>
        {
            json.WriteString("path", Path);
            json.WriteNumber("revision", Revision);
            json.WriteNumber("increments", Increments);
            json.WriteString("source", Source);
            if (TakenAt is { } time)
            {
                json.WriteString("takenAt", $"{time.UtcDateTime:s}Z");
            }
        });
    }
}
