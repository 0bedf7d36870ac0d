using System.CommandLine;
using System.Text;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Offline.Salvage;
using Quorate.Cli.Offline.Snapshots;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Node;
using Quorate.Storage;
using IBackupCipher = Quorate.Server.IBackupCipher;

namespace Quorate.Cli.Offline.Inspect;

/// <summary><c>quorate db inspect</c>: which prefixes use the space in a backup or a data directory.</summary>
internal static class DbCommand
{
    private const string Others = "(others)";

    public static Command Create(CliContext context) =>
        new("db", "Examine a backup or the data directory of a stopped node.")
        {
            CreateInspect(context),
            new SalvageCommands(context).CreateVerify(),
            new SalvageCommands(context).CreateSalvage(),
        };

    private static Command CreateInspect(CliContext context)
    {
        var path = new Argument<string?>("PATH")
        {
            Description = "A snapshot file, or the data directory of a stopped node.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var directory = new Option<string>("--data-dir") { Description = "The same as PATH.", HelpName = "DIR" };
        var prefix = new Option<string>("--prefix") { Description = "Show only these keys.", HelpName = "PREFIX" };
        var depth = NumberOption.Create("--depth", "Group keys by this many path segments.", usual: 2);
        var limit = NumberOption.Create("--limit", "Show the largest N; 0 shows all.", usual: 20, most: int.MaxValue);
        var key = BackupKeyOption.ForReading();
        var command = new Command("inspect", "Show which prefixes use the space.")
        {
            path, directory, prefix, depth, limit, key,
        };
        var options = new ClientOptions(context) { HasFields = true };
        options.AddFormsTo(command);
        OfflineCommand.SetBody(command, context, parsed =>
        {
            var given = (parsed.GetValue(path), parsed.GetValue(directory)) switch
            {
                ({ } file, null) => file,
                (null, { } folder) => folder,
                _ => throw CommandException.Usage("give one snapshot file or data directory"),
            };
            var under = Encoding.UTF8.GetBytes(parsed.GetValue(prefix) ?? "");
            var source = SnapshotInput.IsPath(given) ? OfflineCommand.FullPath(given, context) : given;
            return WithHistory(context, source, key.Load(parsed, context), history =>
            {
                var groups = ProgressDisplay.During(context, "measuring", () =>
                    PrefixUsage.Measure(history, under, parsed.GetValue(depth), (int)parsed.GetValue(limit)));
                Listing().Print(context, options.FormOf(parsed.CommandResult), groups);
                return ExitCodes.Ok;
            });
        });
        return command;
    }

    private static int WithHistory(
        CliContext context, string path, IBackupCipher? cipher, Func<IEnumerable<Mvcc.KeyVersion>, int> use)
    {
        if (!Directory.Exists(path))
        {
            return new SnapshotInput(context, path, cipher)
                .Use(Server.BackupChecks.None, backup => use(backup.ToState().Versions));
        }

        // Opening a data directory may write to it, for recovery or migration. OverlayFileSystem keeps the real files
        // unchanged.
        using var directory = OfflineCommand.Open(
            new OverlayFileSystem(new RealFileSystem()), path, "stop the node, or inspect a backup of it");
        var survey = DirectorySurvey.Read(directory);
        foreach (var warning in survey.Warnings)
        {
            context.Warn(TablePrinter.Printable(warning));
        }

        // Loading the state does not verify the stored values. They are verified as they are read below.
        using var machine = ProgressDisplay.During(
            context, "loading", () => LogReplay.Load(directory, survey.Last.Index));
        using var view = machine.OpenView();
        return use(view.ReadVersions(static (_, _) => true, Mvcc.VersionSet.All).Select(static one => one.Version));
    }

    private static Listing<PrefixUsage> Listing() => new(
        [new("prefix"), Number("keys"), Number("live-size"), Number("versions"), Number("total-size")],
        static usage =>
        [
            NameOf(usage), $"{usage.Keys}", GoUnits.Size(usage.LiveBytes), $"{usage.Versions}",
            GoUnits.Size(usage.TotalBytes),
        ],
        static (fields, usage) =>
        {
            fields.PrintText("Prefix", NameOf(usage));
            fields.Print("Keys", usage.Keys);
            fields.Print("LiveSize", usage.LiveBytes);
            fields.Print("Versions", usage.Versions);
            fields.Print("TotalSize", usage.TotalBytes);
        },
        static (json, usage) =>
        {
            json.WriteString("prefix", usage.Prefix is null ? null : NameOf(usage));
            json.WriteNumber("keys", usage.Keys);
            json.WriteNumber("liveSize", usage.LiveBytes);
            json.WriteNumber("versions", usage.Versions);
            json.WriteNumber("totalSize", usage.TotalBytes);
        });

    private static TableColumn Number(string title) => new(title) { IsNumber = true };

    private static string NameOf(PrefixUsage usage) =>
        usage.Prefix is { } prefix ? PlainText.Of(prefix) ?? GoText.Quote(prefix) : Others;
}
