using System.CommandLine;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary><c>quorate import FILE</c></summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The file, or \"-\" for standard input." };
    private readonly Option<string> _format = DumpFormats.NewOption("The file format. It is detected by default.");
    private readonly Option<string> _prefix = Prefix("--prefix", "Store the keys under this prefix.");
    private readonly Option<string> _strip = Prefix("--strip-prefix", "First remove this prefix from the file's keys.");
    private readonly Option<bool> _dryRun = Switch("--dry-run", "Show the differences and change nothing.");
    private readonly Option<bool> _prune = Switch("--prune", "Delete keys under --prefix that are not in the file.");
    private readonly Option<bool> _all = Switch("--all", "Allow --prune with no prefix, or one that ends mid-name.");
    private readonly Option<bool> _atomic = Switch("--atomic", "Fail if the changes do not fit into one transaction.");
    private readonly Option<bool> _text = Switch("--text", "JSON records hold plain text.");
    private readonly Option<bool> _base64 = Switch("--base64", "JSON records hold base64.");
    private readonly Option<bool> _yes = ConfirmationPrompt.Yes();
    private readonly SyntaxFlags _syntax = new();
    private readonly EditFlags _edit = new();

    public static Command Create(CliContext context)
    {
        var (import, options) = (new ImportCommand(), new ClientOptions(context) { FailsOverEarly = true });
        var command = new Command("import", "Store the keys of a JSON, YAML, .env, .properties or CSV file.")
        {
            import._file, import._prefix, import._strip, import._dryRun, import._prune, import._all, import._atomic,
            import._format, import._text, import._base64, import._syntax.Document, import._syntax.Dialect,
            import._syntax.Separator, import._syntax.KeyColumn, import._syntax.ValueColumn, import._syntax.NoHeader,
        };
        command.Options.Add(import._yes);
        import._edit.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, import.RunAsync);
        return command;
    }

    private static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    private static Option<string> Prefix(string name, string description) =>
        new(name) { Description = description, HelpName = "PREFIX" };

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(_prune) && string.IsNullOrEmpty(parsed.GetValue(_prefix)) && !parsed.GetValue(_all))
        {
            throw CommandException.Usage(
                "--prune without --prefix deletes every key that is not in the file; add --all if you mean that");
        }

        // In "--prefix $EMPTY --dry-run", the parser takes "--dry-run" as the prefix. Reject that, because the intended
        // dry run would be a real import.
        if (parsed.GetValue(_prefix) is ['-', '-', ..] flag)
        {
            throw CommandException.Usage($"--prefix needs a value, but is followed by {TablePrinter.Printable(flag)}");
        }

        var rules = _edit.ReadRules(parsed);
        if (rules.Listed.Any(span => span.Key.Span.StartsWith("--"u8)))
        {
            throw CommandException.Usage("an exclusion needs a value, but is followed by another flag");
        }

        var name = parsed.GetRequiredValue(_file);
        var options = DumpOptions.Of(parsed.GetValue(_format), parsed.GetValue(_text), parsed.GetValue(_base64));
        options = _syntax.Apply(parsed, options) with { SkipsLeased = !rules.IncludesLeased };
        await using var file = await DumpFile.OpenAsync(name == "-" ? null : name, call.Context, cancellationToken);
        var cluster = await call.AskAsync(
            client => client.Transactions.DescribeAsync(cancellationToken), cancellationToken);
        var reader = new DumpReader(file, name, options, cluster.Limits, call.Context);
        using var interruption = new Interruption(call.Context, cancellationToken);
        try
        {
            var report = await ImportAsync(parsed, call, reader, rules, interruption.Token);
            report.Print(call, reader.Warnings, interruption.Token);
            return ExitCodes.Ok;
        }
        catch (OperationCanceledException) when (interruption.HasCome)
        {
            throw new CommandException("interrupted; add --dry-run to see what remains to be imported");
        }
        catch (OutOfMemoryException)
        {
            throw new CommandException(
                "the import ran out of memory and may be incomplete; run it again with more memory, or import one "
                + "prefix at a time");
        }
    }

    private async Task<ImportReport> ImportAsync(
        ParseResult parsed, ClientCall call, DumpReader reader, Mvcc.EditRules rules,
        CancellationToken cancellationToken)
    {
        var (prunes, isDryRun) = (parsed.GetValue(_prune), parsed.GetValue(_dryRun));
        var prefix = reader.Format.CompletePrefix(ArgumentBytes.Of(parsed.GetValue(_prefix) ?? ""));
        var stripped = parsed.GetValue(_strip) is { } text ? ArgumentBytes.Of(text) : null;
        var source = new ImportSource(reader, prefix, stripped);
        source.Load(cancellationToken);
        await (prunes ? Task.CompletedTask : ListLeftovers.WarnAsync(call, reader, source, rules, cancellationToken));
        var lacksSlash = ImportPrefixes.Check(reader, source, prefix, stripped);
        reader.Accept(prunes ? _prune.Name : null);
        var pruned = prunes ? PruneScope.Of(prefix, source.Keys, isConfirmed: parsed.GetValue(_all)) : null;
        var scope = KeyRange.Prefix(prefix);
        if (rules.FindStray(new Mvcc.KeySpan(scope.Key.Memory, scope.End.Memory)) is { } stray)
        {
            throw CommandException.Usage(
                $"the exclusion {ImportSource.Quote(stray.Key.Span)} is outside {ImportSource.Quote(prefix)}; give the "
                + "full key or prefix");
        }

        if (lacksSlash && !isDryRun && !parsed.GetValue(_yes))
        {
            await ConfirmationPrompt.At(call.Context).AskToContinueAsync(call, cancellationToken);
        }

        return await new Importer(call, reader, source, rules)
        {
            Pruned = pruned,
            IsDryRun = isDryRun,
            MustBeAtomic = parsed.GetValue(_atomic),
        }.RunAsync(cancellationToken);
    }
}
