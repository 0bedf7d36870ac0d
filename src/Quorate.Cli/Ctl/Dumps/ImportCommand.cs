using System.CommandLine;
using System.Text;
using Quorate.Cli.Ctl.Dumps.Directories;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary><c>quorate import FILE</c></summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "The file, or \"-\" for standard input. It may be JSON, YAML, .env, .properties, CSV, or an "
            + "export of Consul or Azure App Configuration. For a directory, each file in it becomes one key, except "
            + "those in .git.",
    };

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
    private readonly ExitCodeFlag _exitCode;

    private ImportCommand() => _exitCode = new(_dryRun);

    public static Command Create(CliContext context)
    {
        var (import, options) = (new ImportCommand(), new ClientOptions(context) { FailsOverEarly = true });
        var command = new Command("import", "Store the keys of a file, or the files of a directory.")
        {
            import._file, import._prefix, import._strip, import._dryRun, import._prune, import._all, import._atomic,
            import._format, import._text, import._base64, import._syntax.Document, import._syntax.Dialect,
            import._syntax.Separator, import._syntax.KeyColumn, import._syntax.ValueColumn, import._syntax.NoHeader,
            import._syntax.Label, import._exitCode.Option, import._yes,
        };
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

        _exitCode.Validate(parsed);
        var rules = _edit.ReadRules(parsed);
        var name = parsed.GetRequiredValue(_file);
        var options = DumpOptions.Of(parsed.GetValue(_format), parsed.GetValue(_text), parsed.GetValue(_base64));
        options = _syntax.Apply(parsed, options);
        var isDirectory = name != "-" && Directory.Exists(HomePath.Expand(name, call.Context.Environment));
        if (isDirectory && options.DescribesSyntax)
        {
            throw CommandException.Usage("the files of a directory are stored as they are; omit the format options");
        }

        await using var file = isDirectory
            ? null
            : await DumpFile.OpenAsync(name == "-" ? null : name, call.Context, cancellationToken);
        var limits = await ReadLimitsAsync(call, cancellationToken);
        var reader = NewReader(parsed, file, options, rules, limits ?? EtcdImporter.Limits, call.Context);
        using var interruption = new Interruption(call.Context, cancellationToken);
        try
        {
            var request = await PrepareAsync(parsed, call, reader, rules, interruption.Token);
            var report = limits is null
                ? await new EtcdImporter(call, request).RunAsync(interruption.Token)
                : await new Importer(call, request).RunAsync(interruption.Token);
            report.Print(call, reader.Warnings, interruption.Token);
            return _exitCode.Of(parsed, report.HasChanges);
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

    // Returns null for etcd, which lacks Quorate's transactions.
    private static async Task<TransactionLimits?> ReadLimitsAsync(ClientCall call, CancellationToken cancellationToken)
    {
        try
        {
            var cluster = await call.AskAsync(
                client => client.Transactions.DescribeAsync(cancellationToken), cancellationToken);
            return cluster.Limits;
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Unsupported)
        {
            return null;
        }
    }

    private PairReader NewReader(
        ParseResult parsed, Stream? file, DumpOptions options, Mvcc.EditRules rules, TransactionLimits limits,
        CliContext context)
    {
        var name = parsed.GetRequiredValue(_file);
        var stripped = parsed.GetValue(_strip) ?? "";
        if (file is not null)
        {
            options = options with { SkipsLeased = !rules.IncludesLeased, AzurePrefix = stripped };
            return new DumpReader(file, name, options, limits, context);
        }

        var prefix = SettingNames.AsFolder(ArgumentBytes.Of(parsed.GetValue(_prefix) ?? ""));
        return new DirectoryReader(name, new(rules, prefix, ArgumentBytes.Of(stripped)), limits, context);
    }

    private async Task<ImportRequest> PrepareAsync(
        ParseResult parsed, ClientCall call, PairReader reader, Mvcc.EditRules rules,
        CancellationToken cancellationToken)
    {
        var (prunes, isDryRun) = (parsed.GetValue(_prune), parsed.GetValue(_dryRun));
        var typed = ArgumentBytes.Of(parsed.GetValue(_prefix) ?? "");
        var prefix = reader.OmitsPrefix ? SettingNames.AsFolder(typed) : typed;
        EditFlags.ValidateExclusions(rules, prefix);
        var stripsItself = reader is DumpReader { Format: DumpFormat.Azure };
        var stripped = !stripsItself && parsed.GetValue(_strip) is { } text ? ArgumentBytes.Of(text) : null;
        var source = new ImportSource(reader, prefix, stripped);
        source.Load(cancellationToken);

        // The user may have stored a secret in place of a reference to it.
        var withheld = reader.Withheld.Select(name => (byte[])[.. prefix, .. Encoding.UTF8.GetBytes(name)]);
        rules = new([.. rules.Listed, .. withheld.Select(static key => new Mvcc.KeySpan(key))], rules.IncludesLeased);
        await (prunes ? Task.CompletedTask : ListLeftovers.WarnAsync(call, reader, source, rules, cancellationToken));
        var lacksSlash = ImportPrefixes.Check(reader, source, prefix, stripped);
        reader.Accept(prunes ? _prune.Name : null);
        if (lacksSlash && !isDryRun && !parsed.GetValue(_yes))
        {
            await ConfirmationPrompt.At(call.Context).AskToContinueAsync(call, cancellationToken);
        }

        return new ImportRequest(reader, source, rules)
        {
            Pruned = prunes ? PruneScope.Of(prefix, source.Keys, isConfirmed: parsed.GetValue(_all)) : null,
            IsDryRun = isDryRun,
            MustBeAtomic = parsed.GetValue(_atomic),
        };
    }
}
