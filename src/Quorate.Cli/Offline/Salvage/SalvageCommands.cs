using System.CommandLine;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Salvage;

/// <summary><c>quorate db verify</c> and <c>quorate db salvage</c>. Neither changes the data directory.</summary>
internal sealed class SalvageCommands(CliContext context)
{
    // A longer list of keys scrolls the diagnosis away, which may say that a volume only needs to be mounted.
    private const int RepeatsDiagnosisAbove = 10;

    private readonly Argument<string?> _path = new("DIR")
    {
        Description = "The data directory of a stopped node. It is only read.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string> _dataDirectory = new("--data-dir")
    {
        Description = "The same as the DIR argument.",
        HelpName = "DIR",
    };

    private readonly Option<long> _generation = NumberOption.Create(
        "--generation", "Read this retained generation; 0 is the current one.", usual: 0, most: int.MaxValue);

    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object." };

    private readonly BackupKeyOption _key = BackupKeyOption.ForWriting();

    public Command CreateVerify()
    {
        var command = new Command("verify", "List the damage in a data directory by file, key and revision.")
        {
            _path, _dataDirectory, _generation, _json,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var directory = PathsOf(parsed, last: null) is [var one]
                ? one
                : throw CommandException.Usage("give one data directory");
            using var run = Open(parsed, directory);
            var report = run.Report(backup: null, keepsUncertain: false);
            string[] flags = parsed.GetValue(_generation) is > 0 and var n ? [$"--generation={n}"] : [];
            var file = BackupKeyOption.HasVariable(context) ? "salvaged.db.gpg" : "salvaged.db";
            flags = report is { Keys: 0, Uncertain.Count: > 0 } ? [.. flags, "--keep-uncertain"] : flags;
            var doubt = report.IsEndUnverified ? ", but the WAL's end is unverified" : "";
            Print(parsed, report, report.Intact
                ? [$"No damage found{doubt}: {report.Keys} keys at revision {report.Revision}."]
                : run.State.CountKeys(keepsUncertain: true) == 0 ? [$"No key can be saved; {Summarize(report)}."]
                : [
                    .. report.Damage.Where(one => one.IsMessage && report.Uncertain.Count > RepeatsDiagnosisAbove)
                        .Select(static one => one.What),
                    $"{report.Keys} keys are intact; {Summarize(report)}. If this is the only copy, save them with:",
                    $"  {ShellLine.Of(context.Called, ["db", "salvage", directory, file, .. flags])}",
                ]);
            return report.Intact ? ExitCodes.Ok : ExitCodes.Error;
        });
        return command;
    }

    public Command CreateSalvage()
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "The backup to create, preferably on another disk.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var keep = new Option<bool>("--keep-uncertain")
        {
            Description = "Keep the last readable value of each uncertain key, although it may be outdated.",
        };
        var command = new Command("salvage", "Write a backup of everything readable in a damaged data directory.")
        {
            _path, file, _dataDirectory, keep, _generation, _key, _json,
        };
        OfflineCommand.SetBody(command, context, parsed =>
        {
            if (PathsOf(parsed, parsed.GetValue(file)) is not [var directory, var backup])
            {
                throw CommandException.Usage("give the data directory, and then the backup file to create");
            }

            var cipher = _key.Load(parsed, context);
            BackupKeyOption.CheckName(backup, cipher);
            RequireNewFile(backup, directory);
            using var run = Open(parsed, directory);
            var report = run.Report(backup, parsed.GetValue(keep));
            if (report.Keys == 0 && !run.State.Losses.IsEmpty)
            {
                Print(parsed, report with { Backup = null }, []);
                throw NothingSaved(report, run.State.CountKeys(keepsUncertain: true));
            }

            Save(run, backup, cipher, parsed.GetValue(keep));
            string[] keyFlag = parsed.GetValue(_key) is { } keyFile ? [_key.Name, keyFile] : [];
            Print(parsed, report, DescribeBackup(report, run.NodeName, keyFlag, parsed.GetValue(keep)));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static string Summarize(SalvageReport report)
    {
        var current = report.Lost.Count(static lost => lost.SupersededAt is null);
        if (report.Lost.Count + report.Gaps.Count + report.Uncertain.Count == 0)
        {
            return report.IsEndUnverified ? "no loss was found, but the WAL's end is unverified" : "nothing is lost";
        }

        return $"damaged values: {current} current, {report.Lost.Count - current} old; gaps in the history: "
            + $"{report.Gaps.Count}; uncertain keys: {report.Uncertain.Count}";
    }

    private static CommandException NothingSaved(SalvageReport report, long uncertain) => new(
        $"no key could be saved, so {report.Backup} was not created"
        + (uncertain > 0 ? $"; --keep-uncertain saves {Plural.Of(uncertain, "key")} that may be outdated" : ""));

    private static void RequireNewFile(string backup, string directory)
    {
        var relative = Path.GetRelativePath(directory, backup);
        if (!Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..")
        {
            throw CommandException.Usage($"{backup} must be outside the data directory");
        }

        if (Path.Exists(backup))
        {
            throw new CommandException($"{backup} already exists: choose another name");
        }
    }

    private void Save(SalvageRun run, string backup, IBackupCipher? cipher, bool keepsUncertain)
    {
        using var progress = ProgressDisplay.Start(context, "saving");
        run.State.DiscardDamagedHistory();
        try
        {
            DurableFile.CreateAsync(backup, target =>
            {
                using var view = run.State.Machine.OpenView();
                if (cipher is null)
                {
                    Write(target);
                }
                else
                {
                    new BackupContent(cipher).Write(backup, target, Write);
                }

                return Task.CompletedTask;

                void Write(Stream content) => BackupStream.Write(content, view, run.State, keepsUncertain);
            }).GetAwaiter().GetResult();
        }
        catch (IOException fault)
        {
            throw new CommandException($"cannot write {backup}: {fault.Message}");
        }
    }

    private IEnumerable<string> DescribeBackup(
        SalvageReport report, string? name, string[] keyFlag, bool keepsUncertain)
    {
        yield return $"Saved {Plural.Of(report.Keys, "key")} to {report.Backup}; {Summarize(report)}.";
        if (report.Lost.Any(static lost => lost.SupersededAt is not null))
        {
            yield return "The history of each key with a damaged old value begins after that value.";
        }

        if (report.Uncertain.Count > 0)
        {
            yield return keepsUncertain
                ? "The uncertain keys are included, and may be outdated."
                : "The uncertain keys are deleted in the backup. To keep their last readable values, salvage again "
                    + "with --keep-uncertain.";
        }

        // If changes may have been lost, suggest restoring at a much higher revision and marking the history as
        // compacted. A resumed watch then fails instead of silently missing those changes.
        string[] bump = report.Lost.Count + report.Gaps.Count + report.Uncertain.Count > 0
            ? ["--bump-revision", "1000000000", "--mark-compacted"]
            : [];
        yield return "If the other members have a quorum, replace this member instead of restoring. Otherwise stop "
            + "them, keep the old directory, and restore a new single-node cluster"
            + (name is null ? ", with the member's name for NAME:" : ":");
        string[] target = ["--name", name ?? "NAME", "--data-dir", $"{report.DataDir}.new", .. keyFlag];
        yield return "  " + ShellLine.Of(context.Called, ["snapshot", "restore", report.Backup!, .. target, .. bump]);
    }

    private string[] PathsOf(ParseResult parsed, string? last) =>
    [
        .. new[] { parsed.GetValue(_dataDirectory), parsed.GetValue(_path), last }.OfType<string>()
            .Select(path => Path.TrimEndingDirectorySeparator(OfflineCommand.FullPath(path, context))),
    ];

    private SalvageRun Open(ParseResult parsed, string directory) => Directory.Exists(directory)
        ? ProgressDisplay.During(context, "verifying", () => new SalvageRun(
            new RealFileSystem(), directory, parsed.GetValue(_generation) is > 0 and var n ? (int)n : null))
        : throw new CommandException(
            File.Exists(directory)
                ? $"{directory} is not a directory; to verify a backup, use `quorate snapshot status`"
                : $"directory not found: {directory}")
        {
            Code = "not_found",
        };

    private void Print(ParseResult parsed, SalvageReport report, IEnumerable<string> summary)
    {
        if (parsed.GetValue(_json))
        {
            context.Out.WriteLine(SalvagePrinter.ToJson(report));
            return;
        }

        SalvagePrinter.Print(context.Out, report);
        foreach (var line in summary)
        {
            context.Out.WriteLine(line);
        }
    }
}
