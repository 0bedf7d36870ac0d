using System.CommandLine;
using System.Text;
using System.Text.Json;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary><c>quorate export DIR</c>, with the options that apply only to a directory.</summary>
internal sealed class DirectoryExport
{
    private readonly Option<bool> _dryRun =
        new(EditCalls.DryRunFlag) { Description = "List the files of a directory that would change, and change none." };

    private readonly Option<bool> _prune =
        new("--prune") { Description = "Delete the files of the directory that have no key, except those in .git." };

    private readonly Option<bool> _all = new("--all") { Description = "Allow --prune if there are no keys." };
    private readonly Option<bool> _yes = ConfirmationPrompt.Yes();
    private readonly ExitCodeFlag _exitCode;

    public DirectoryExport() => _exitCode = new(_dryRun);

    public IEnumerable<Option<bool>> Options => [_dryRun, _exitCode.Option, _prune, _all, _yes];

    /// <summary>Whether a target is an existing directory, or ends with a slash.</summary>
    public static bool IsDirectory(string name, CliContext context) => name != "-"
        && (Path.EndsInDirectorySeparator(name) || Directory.Exists(HomePath.Expand(name, context.Environment)));

    public async Task<int> RunAsync(
        ParseResult parsed, ClientCall call, string name, ExportedKeys keys, CancellationToken cancellationToken)
    {
        _exitCode.Validate(parsed);
        using var interruption = new Interruption(call.Context, cancellationToken);
        var outcome = "nothing was written";
        try
        {
            var read = await FilteredRead.BeginAsync(call, keys.Range, new(), keys.Point, interruption.Token);
            var plan = await PlanAsync(parsed, call, name, keys, read, interruption.Token);
            if (!parsed.GetValue(_dryRun))
            {
                await ConfirmDeletesAsync(parsed, call, plan, interruption.Token);
                outcome = "some files may be outdated until the export is repeated";
                await plan.ApplyAsync(interruption.Token);
            }

            Report(call, plan, name, read.Revision, parsed.GetValue(_dryRun));
            return _exitCode.Of(parsed, plan.Changes.Any());
        }
        catch (OperationCanceledException) when (interruption.HasCome)
        {
            throw new CommandException($"interrupted; {outcome}");
        }
        catch (Exception e) when (e is not StandardOutputException && DumpFile.IsOfFile(e))
        {
            throw new CommandException(TablePrinter.Printable($"cannot export to \"{name}\" ({outcome}): {e.Message}"));
        }
    }

    // In "export $EMPTY/ --prune", a missing variable must not delete the user's files.
    private static void RejectPruning(string root, CliContext context)
    {
        var home = HomePath.Home(context.Environment);
        var holdsHome = home is not null
            && DirectoryEntries.IsWithin(root, DirectoryEntries.Resolve(Path.GetFullPath(home)));
        if (holdsHome || root == Path.GetPathRoot(root))
        {
            throw CommandException.Usage(TablePrinter.Printable(
                $"--prune would delete every other file in \"{root}\"; export to a directory of its own"));
        }
    }

    private static void Report(ClientCall call, DirectoryPlan plan, string name, long revision, bool isDryRun)
    {
        var counts = plan.Changes.CountBy(static change => change.Kind).ToDictionary();
        var added = counts.GetValueOrDefault(ChangeKind.Add);
        var changed = counts.GetValueOrDefault(ChangeKind.Change);
        var deleted = counts.GetValueOrDefault(ChangeKind.Delete);
        var keys = added + changed + plan.Unchanged;
        if (call.WantsJson)
        {
            call.Context.Out.WriteLine(EtcdJson.Object(json =>
            {
                json.WriteNumber("keys", keys);
                json.WriteNumber("revision", revision);
                json.WriteNumber("added", added);
                json.WriteNumber("changed", changed);
                json.WriteNumber("deleted", deleted);
                json.WriteNumber("unchanged", plan.Unchanged);
                WriteChanges(json, plan.Changes);
            }));
            return;
        }

        Print(call, isDryRun ? plan.Changes : []);
        call.Context.Out.WriteLine(isDryRun
            ? $"Dry run: {added} to add, {changed} to change, {deleted} to delete, {plan.Unchanged} unchanged"
            : $"Exported {Plural.Of(keys, "key")} at revision {revision} to {TerminalText.Escape(name)}: {added} "
                + $"added, {changed} changed, {deleted} deleted, {plan.Unchanged} unchanged");
    }

    private static void WriteChanges(Utf8JsonWriter json, IEnumerable<FileChange> changes)
    {
        json.WriteStartArray("changes");
        foreach (var change in changes)
        {
            json.WriteStartObject();
            json.WriteString("op", change.Kind.ToString().ToLowerInvariant());
            json.WriteString("file", change.Name);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Print(ClientCall call, IEnumerable<FileChange> changes)
    {
        var printer = new DiffPrinter(call);
        foreach (var change in changes)
        {
            var (sign, style) = change.Kind switch
            {
                ChangeKind.Add => ('+', LineStyle.Good),
                ChangeKind.Delete => ('-', LineStyle.Bad),
                _ => ('~', LineStyle.Literal),
            };
            printer.Line($"{sign} {ImportSource.Quote(Encoding.UTF8.GetBytes(change.Name))}", style);
        }
    }

    private async Task<DirectoryPlan> PlanAsync(
        ParseResult parsed, ClientCall call, string name, ExportedKeys keys, FilteredRead read,
        CancellationToken cancellationToken)
    {
        var path = HomePath.ExpandNew("the directory", name, call.Context.Environment);
        var root = DirectoryEntries.Resolve(Path.GetFullPath(path));
        var prunes = parsed.GetValue(_prune);
        if (prunes)
        {
            RejectPruning(root, call.Context);
        }

        var plan = new DirectoryPlan(root, prunes ? new FileSelection(keys.Rules, keys.Prefix, Stripped: []) : null);
        var names = new FileNames(keys.Prefix.Length, OperatingSystem.IsWindows());
        var (count, leased, example) = (0L, 0L, Bytes.Empty);
        await foreach (var pair in read.ScanAsync(keys.Range, cancellationToken).Where(keys.Selects))
        {
            if (SettingNames.IsFolder(pair))
            {
                continue;
            }

            plan.Add(names.Add(pair.Key.Span), pair.Value);
            count++;
            if (pair.Lease != LeaseId.None)
            {
                leased++;
                example = pair.Key;
            }
        }

        if (count == 0 && !parsed.GetValue(_all))
        {
            const string Empty = "there are no keys to export; check --prefix";
            if (prunes)
            {
                throw new CommandException($"nothing was deleted: {Empty}");
            }

            call.Context.Warn(Empty);
        }

        ExportedKeys.WarnOfLeased(call.Context, leased, example);
        return plan;
    }

    private async Task ConfirmDeletesAsync(
        ParseResult parsed, ClientCall call, DirectoryPlan plan, CancellationToken cancellationToken)
    {
        var prompt = ConfirmationPrompt.At(call.Context);
        var deletes = plan.Changes.Where(static change => change.Kind == ChangeKind.Delete).ToList();
        var asks = deletes.Count > 0 && !parsed.GetValue(_yes) && prompt.CanAsk(call);

        // Unlike a key, a deleted file has no history. So the names come first, in case the export fails halfway.
        if (asks || !call.WantsJson)
        {
            Print(call, deletes);
        }

        if (asks)
        {
            await prompt.RequireAsync(call, $"Delete {Plural.Of(deletes.Count, "file")}?", cancellationToken);
        }
    }
}
