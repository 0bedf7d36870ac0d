using System.CommandLine;
using Quorate.Cli.Ctl.Dumps.Directories;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary><c>quorate export [FILE]</c></summary>
internal sealed class ExportCommand
{
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "The file to write, or \"-\" for standard output. A directory gets one file for each key; "
            + "end a new one with a slash. Only you can read new files.",
        DefaultValueFactory = _ => "-",
    };

    private readonly Option<string> _prefix = new("--prefix")
    {
        HelpName = "PREFIX",
        Description = "Export only keys with this prefix. Settings formats and directories omit it.",
    };

    private readonly Option<string> _format = DumpFormats.NewOption(
        "The file format. The default follows --like or the extension, or is json.", isForWriting: true);

    private readonly Option<bool> _text = new("--text") { Description = "Use base64 only for binary JSON records." };

    private readonly Option<bool> _typed = new("--typed")
    {
        Description = "Guess which values are booleans and numbers in YAML and nested JSON.",
    };

    private readonly Option<string> _like = new("--like")
    {
        HelpName = "FILE",
        Description = "Take names, order and types from this settings file, such as the one that was imported.",
    };

    private readonly SyntaxFlags _syntax = new();

    private readonly Option<bool> _skipLeased = new("--skip-leased") { Description = "Leave out keys with a lease." };

    private readonly Option<HistoryPoint?> _at =
        PointOption.Create("--at", $"Export the keys of a point in history: {PointOption.Forms}.");

    private readonly EditFlags _edit = new();
    private readonly DirectoryExport _directory = new();

    public static Command Create(CliContext context)
    {
        var (export, options) = (new ExportCommand(), new ClientOptions(context) { FailsOverEarly = true });
        var command = new Command("export", "Write the keys of one revision to a file or a directory.")
        {
            export._file, export._prefix, export._format, export._like, export._syntax.Document, export._typed,
            export._syntax.Dialect, export._syntax.Separator, export._text, export._skipLeased, export._at,
        };
        export._edit.AddExclusionsTo(command);
        foreach (var option in export._directory.Options)
        {
            command.Options.Add(option);
        }

        export._syntax.Document.Description = "The document of the --like file, counted from 1.";
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, export.RunAsync);
        return command;
    }

    private Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(_file);
        var options = _syntax.Apply(parsed, new DumpOptions(DumpFormats.Parse(parsed.GetValue(_format)), null));
        if (!DirectoryExport.IsDirectory(name, call.Context))
        {
            return _directory.Options.FirstOrDefault(parsed.GetValue) is { } option
                ? throw CommandException.Usage($"{option.Name} applies only to a directory; end its name with a slash")
                : WriteFileAsync(parsed, call, options, cancellationToken);
        }

        if (options.DescribesSyntax || parsed.GetValue(_like) is not null || parsed.GetValue(_text)
            || parsed.GetValue(_typed))
        {
            throw CommandException.Usage("a directory gets the values as they are; omit the format options");
        }

        // A missing value makes the next flag the prefix, and that flag may be --dry-run.
        var prefix = parsed.GetValue(_prefix) is "" ? "" : SyntaxFlags.Read(parsed, _prefix) ?? "";
        var keys = SelectKeys(parsed, SettingNames.AsFolder(ArgumentBytes.Of(prefix)));
        return _directory.RunAsync(parsed, call, name, keys, cancellationToken);
    }

    private ExportedKeys SelectKeys(ParseResult parsed, byte[] prefix)
    {
        var rules = _edit.ReadRules(parsed);
        EditFlags.ValidateExclusions(rules, prefix);
        return new(prefix, rules, parsed.GetValue(_at), parsed.GetValue(_skipLeased));
    }

    private async Task<int> WriteFileAsync(
        ParseResult parsed, ClientCall call, DumpOptions options, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(_file);
        var isOutput = name is "-" or "/dev/stdout";
        var like = await ReadLikeAsync(parsed, options, call.Context, cancellationToken);
        var format = like?.Format ?? options.Format ?? ExportTarget.FormatOf(name);
        options.Validate(format);
        var notes = new ExportNotes(listsAll: call.Form == OutputFormat.Wide);
        var prefix = format.CompletePrefix(ArgumentBytes.Of(parsed.GetValue(_prefix) ?? ""));
        var keys = SelectKeys(parsed, prefix);
        var writer = new DumpWriter(call, format)
        {
            AsText = parsed.GetValue(_text),
            Settings = new(format, options, like, notes) { IsTyped = parsed.GetValue(_typed) },
            MarksLeases = format is DumpFormat.Json or DumpFormat.Jsonl,
            StatesEncoding = true,
            IndentsXml = true,
            PrefixLength = prefix.Length,
            ShowsProgress = !(isOutput && call.Context.OutputIsTerminal),
        };
        var replaces = !isOutput && ValidateTarget(parsed, format, options, call.Context);
        like?.IsReplaced = replaces && FullNameOf(name) == FullNameOf(parsed.GetRequiredValue(_like));
        if (replaces && format.HoldsSettings() && like is not { Root: null }
            && ExportTarget.HasComments(name, call.Context))
        {
            notes.Warn("the comments of the replaced file are not kept", name: null);
        }

        foreach (var warning in await PrefixCheck.OfRangeAsync(call, KeyRange.Prefix(prefix), cancellationToken))
        {
            notes.Warn(TerminalText.Escape(warning), name: null);
        }

        await using var transaction = keys.Point is null ? await TryPinAsync(call, cancellationToken) : null;
        var unpinned = transaction is null
            ? await FilteredRead.BeginAsync(call, keys.Range, new(), keys.Point, cancellationToken)
            : null;
        using var interruption = isOutput ? null : new Interruption(call.Context, cancellationToken);
        try
        {
            if (isOutput)
            {
                await DumpFile.WriteOutputAsync(call.Context, WriteAsync);
            }
            else if (await DumpFile.ReplaceAsync(name, call.Context, WriteAsync)
                && (format == DumpFormat.Env || !format.HoldsSettings()))
            {
                notes.Warn("all users can read the file, because it keeps its earlier mode", name: null);
            }
        }
        catch (OperationCanceledException) when (interruption is { HasCome: true })
        {
            throw new CommandException("interrupted; the file was not written");
        }

        Report(call, writer, notes, isOutput ? null : name, unpinned?.Revision ?? transaction!.Basis!.Revision);
        return ExitCodes.Ok;

        string FullNameOf(string file) =>
            DumpFile.Resolve(new FileInfo(HomePath.Expand(file, call.Context.Environment))).FullName;

        async Task WriteAsync(Stream file)
        {
            var token = interruption?.Token ?? cancellationToken;
            var pairs = unpinned?.ScanAsync(keys.Range, token) ?? transaction!.ScanAsync(keys.Range, null, token);
            await writer.WriteAsync(pairs.Where(keys.Selects), keys.Range, file, token);
            if (replaces && writer.Count == 0 && format.HoldsSettings())
            {
                throw new CommandException("there are no settings to export, so the file was kept; check --prefix");
            }
        }
    }

    // Returns null for etcd, which cannot protect a revision from compaction.
    private static async Task<ITransaction?> TryPinAsync(ClientCall call, CancellationToken cancellationToken)
    {
        try
        {
            return await call.OpenAsync(DumpWriter.Pinned with { Label = "export" }, cancellationToken);
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Unsupported)
        {
            return null;
        }
    }

    private async Task<LikeFile?> ReadLikeAsync(
        ParseResult parsed, DumpOptions options, CliContext context, CancellationToken cancellationToken) =>
        parsed.GetValue(_like) is { } name ? await LikeFile.ReadAsync(name, options, context, cancellationToken)
        : options.Document is null ? null
        : throw CommandException.Usage("--document applies only to the file of --like");

    // Returns whether the export replaces a file that has content.
    private bool ValidateTarget(ParseResult parsed, DumpFormat format, DumpOptions options, CliContext context)
    {
        var name = parsed.GetRequiredValue(_file);
        var replaces = ExportTarget.HasContent(name, context, out var found);
        if (parsed.GetValue(_format) is null)
        {
            if (replaces && found != format)
            {
                throw ExportTarget.Mismatch(name, found, format);
            }

            var isLike = Path.GetExtension(parsed.GetValue(_like)) == Path.GetExtension(name);
            ExportTarget.ValidateName(name, format, allowsForeign: isLike || options.Dialect is not null);
        }

        return replaces;
    }

    private static void Report(ClientCall call, DumpWriter writer, ExportNotes notes, string? name, long revision)
    {
        string[] warnings = [.. notes.Warnings];
        if (name is null || !call.Context.ErrorsAreJson)
        {
            Array.ForEach(warnings, call.Context.Warn);
        }

        if (!writer.MarksLeases)
        {
            ExportedKeys.WarnOfLeased(call.Context, writer.Leased.Count, writer.Leased.Example);
        }

        if (name is null)
        {
            return;
        }

        call.Context.Out.WriteLine(call.WantsJson
            ? EtcdJson.Object(json =>
            {
                json.WriteNumber("keys", writer.Count);
                json.WriteNumber("revision", revision);
                EtcdJson.WriteTexts(json, "warnings", warnings);
            })
            : TablePrinter.Printable($"Exported {Plural.Of(writer.Count, "key")} at revision {revision} to {name}"));
    }
}
