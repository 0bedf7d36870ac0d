using System.CommandLine;
using System.Text;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate ls [PREFIX]</c></summary>
internal static class LsCommand
{
    public const string Name = "ls";

    // How many entries are printed with one write, or as one table.
    private const int PartEntriesMax = 1_000;

    private static readonly TableColumn[] Columns = [new("name"), new("type")];

    public static Command Create(CliContext context)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "End it with a slash to list a folder's contents. Omit it to list the top level.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var at = PointOption.Create("--at", $"List at a point in history: {PointOption.Forms}.");
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command(Name, "List the keys and folders directly below a prefix.") { prefix, at };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            Bytes below = ArgumentBytes.Of(parsed.GetValue(prefix) ?? "");
            var read = await FilteredRead.BeginAsync(
                call, KeyRange.Prefix(below), new() { KeysOnly = true }, parsed.GetValue(at), cancellationToken);
            var parts = read.ListAsync(below, cancellationToken).Chunk(PartEntriesMax)
                .TakeWhile(_ => !context.IsOutputClosed());
            await (call.WantsJson ? PrintJsonAsync(call, read, parts) : PrintTextAsync(call, below, parts));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task PrintTextAsync(ClientCall call, Bytes prefix, IAsyncEnumerable<ListEntry[]> parts)
    {
        var isEmpty = true;
        await foreach (var found in parts)
        {
            var part = call.ShellNotation == ByteNotation.Hexadecimal ? Array.ConvertAll(found, ToHexadecimal) : found;
            if (call.Form is OutputFormat.Table or OutputFormat.Wide)
            {
                TableRow[] rows = [.. part.Select(one => new TableRow($"{one.Key}", one.IsFolder ? "folder" : "key"))];
                call.Print(Columns, rows, withTitles: isEmpty);
            }
            else
            {
                PrintLines(call.Context, part);
            }

            isEmpty = false;
        }

        if (isEmpty && call.Context.OutputIsTerminal)
        {
            var advice = KeyHints.SuggestPattern(call, GetCommand.Name, prefix);
            await call.Context.Error.WriteLineAsync(advice is null ? "no keys found" : $"no keys found; {advice}");
        }
    }

    private static ListEntry ToHexadecimal(ListEntry entry) =>
        entry with { Key = ByteNotation.Hexadecimal.WordOf(entry.Key) };

    private static void PrintLines(CliContext context, ListEntry[] entries)
    {
        // Collect the lines for a single write, because the stream is unbuffered.
        using var lines = new MemoryStream();
        foreach (var (key, _) in entries)
        {
            lines.Write(context.OutputIsTerminal ? Encoding.UTF8.GetBytes(TerminalText.Escape($"{key}")) : key.Span);
            lines.WriteByte((byte)'\n');
        }

        lines.WriteTo(context.RawOut);
        context.RawOut.Flush();
    }

    private static async Task PrintJsonAsync(ClientCall call, FilteredRead read, IAsyncEnumerable<ListEntry[]> parts)
    {
        using var json = new Utf8JsonWriter(call.Context.RawOut, EtcdJson.Form);
        json.WriteStartObject();
        EtcdJson.WriteHeader(json, read.Header);
        json.WriteNumber("revision", read.Revision);
        json.WriteStartArray("entries");
        try
        {
            await foreach (var part in parts)
            {
                Array.ForEach(part, entry => WriteEntry(json, entry));
                json.Flush();
            }
        }
        catch (QuorateException)
        {
            // If the first page is denied, print only the error, and not the start of a document.
            json.Reset();
            throw;
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        call.Context.RawOut.WriteByte((byte)'\n');
    }

    private static void WriteEntry(Utf8JsonWriter json, ListEntry entry)
    {
        json.WriteStartObject();
        json.WriteBase64String("key", entry.Key.Span);
        json.WriteBoolean("folder", entry.IsFolder);
        json.WriteEndObject();
    }
}
