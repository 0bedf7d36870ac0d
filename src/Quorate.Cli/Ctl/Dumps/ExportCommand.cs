using System.CommandLine;
using Quorate.Cli.Common;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary><c>quorate export [FILE]</c></summary>
internal sealed class ExportCommand
{
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "The file to write, or \"-\" for standard output.",
        DefaultValueFactory = _ => "-",
    };

    private readonly Option<string> _prefix = new("--prefix")
    {
        HelpName = "PREFIX",
        Description = "Export only keys with this prefix. Settings formats omit it.",
    };

    private readonly Option<string> _format =
        DumpFormats.NewOption("The file format. The default follows the file extension, and is otherwise json.");

    private readonly Option<bool> _text = new("--text") { Description = "Use base64 only for binary JSON records." };

    private readonly Option<bool> _typed = new("--typed")
    {
        Description = "Write booleans and numbers without quotes in YAML and nested JSON, as Helm needs.",
    };

    private readonly Option<bool> _skipLeased = new("--skip-leased") { Description = "Leave out keys with a lease." };

    public static Command Create(CliContext context)
    {
        var (export, options) = (new ExportCommand(), new ClientOptions(context) { FailsOverEarly = true });
        var command = new Command("export", "Write the keys and values of one revision to a file.")
        {
            export._file, export._prefix, export._format, export._text, export._typed, export._skipLeased,
        };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, export.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        var name = parsed.GetRequiredValue(_file);
        var isOutput = name is "-" or "/dev/stdout";
        var format = DumpFormats.Parse(parsed.GetValue(_format)) ?? ExportTarget.FormatOf(name);
        var prefix = format.CompletePrefix(ArgumentBytes.Of(parsed.GetValue(_prefix) ?? ""));
        var writer = new DumpWriter(call, format)
        {
            AsText = parsed.GetValue(_text),
            IsTyped = parsed.GetValue(_typed),
            MarksLeases = format is DumpFormat.Json or DumpFormat.Jsonl,
            SkipsLeased = parsed.GetValue(_skipLeased),
            StatesEncoding = true,
            IndentsXml = true,
            PrefixLength = prefix.Length,
            ShowsProgress = !(isOutput && call.Context.OutputIsTerminal),
        };
        DumpFormat? found = null;
        var replaces = !isOutput && ExportTarget.HasContent(name, call.Context, out found);
        if (replaces && found != format && parsed.GetValue(_format) is null)
        {
            throw ExportTarget.Mismatch(name, found, format);
        }

        await using var transaction = await call.OpenAsync(
            DumpWriter.Pinned with { Label = "export" }, cancellationToken);
        using var interruption = isOutput ? null : new Interruption(call.Context, cancellationToken);
        try
        {
            await (isOutput
                ? DumpFile.WriteOutputAsync(call.Context, WriteAsync)
                : DumpFile.ReplaceAsync(name, call.Context, WriteAsync));
        }
        catch (OperationCanceledException) when (interruption is { HasCome: true })
        {
            throw new CommandException("interrupted; the file was not written");
        }

        Report(call, writer, isOutput ? null : name, transaction.Basis!.Revision);
        return ExitCodes.Ok;

        async Task WriteAsync(Stream file)
        {
            var token = interruption?.Token ?? cancellationToken;
            await writer.WriteAsync(transaction, KeyRange.Prefix(prefix), file, token);
            if (replaces && writer.Count == 0 && format.HoldsSettings())
            {
                throw new CommandException("there are no settings to export, so the file was kept; check --prefix");
            }
        }
    }

    private static void Report(ClientCall call, DumpWriter writer, string? name, long revision)
    {
        var (leased, example) = writer.Leased;
        if (leased > 0 && !writer.MarksLeases && !call.Context.ErrorsAreJson)
        {
            call.Context.Error.WriteLine(
                $"warning: an import would store {Plural.Of(leased, "leased key")} permanently, such as "
                + $"{ImportSource.Quote(example.Span)}; add --skip-leased to leave out locks and registrations");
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
            })
            : TablePrinter.Printable($"Exported {Plural.Of(writer.Count, "key")} at revision {revision} to {name}"));
    }
}
