using System.CommandLine;
using System.Text.Json;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary><c>quorate txn conflicts</c>: shows which keys cause conflicts, and which transactions won.</summary>
internal static class TxnConflictsCommand
{
    private static readonly TableColumn[] PrefixColumns = [new("prefix"), new("conflicts") { IsNumber = true }];

    private static readonly TableColumn[] RecentColumns =
    [
        new("read") { MayBeCut = true }, new("base") { IsNumber = true }, new("key"), new("change", 1),
        new("revision") { IsNumber = true }, new("loser"), new("winner"),
    ];

    public static Command Create(CliContext context)
    {
        var options = new ClientOptions(context);
        var command = new Command("conflicts", "Show conflict counts by key prefix and recent conflicts.");
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (_, call, cancellationToken) =>
        {
            var response = await call.AskAsync(
                client => client.Transactions.GetConflictsAsync(cancellationToken), cancellationToken);
            if (call.WantsJson)
            {
                PrintJson(context.RawOut, response);
            }
            else
            {
                PrintTables(call, response);
            }

            return ExitCodes.Ok;
        });
        return command;
    }

    private static void PrintTables(ClientCall call, ConflictsAnswer response)
    {
        var (output, text) = (call.Context.Out, ByteNotation.Text);
        output.WriteLine(
            $"{Plural.Of(response.Conflicts, "conflict")} and {Plural.Of(response.Commits, "commit")} "
            + $"since the member at {response.Header.Endpoint} started");
        if (response.Conflicts == 0)
        {
            return;
        }

        output.WriteLine();
        call.Print(PrefixColumns, [.. response.Prefixes.Select(count => new TableRow(
            count.Prefix.IsEmpty ? "(others)" : text.WordOf(count.Prefix), $"{count.Conflicts}"))]);
        output.WriteLine();
        call.Print(RecentColumns, [.. response.Recent.Select(one => new TableRow(
            text.WordOf(one.Range), $"{one.BaseRevision}", text.WordOf(one.Key), one.IsDeleted ? "DELETE" : "PUT",
            $"{one.Revision}", one.Label, one.WinnerLabel))]);
    }

    private static void PrintJson(Stream output, ConflictsAnswer response)
    {
        using var json = new Utf8JsonWriter(output, EtcdJson.Form);
        json.WriteStartObject();
        EtcdJson.WriteHeader(json, response.Header);
        json.WriteNumber("commits", response.Commits);
        json.WriteNumber("conflicts", response.Conflicts);
        json.WriteStartArray("prefixes");
        foreach (var (prefix, conflicts) in response.Prefixes)
        {
            json.WriteStartObject();
            json.WriteBase64String("prefix", prefix.Span);
            json.WriteNumber("conflicts", conflicts);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("recent");
        foreach (var conflict in response.Recent)
        {
            Write(json, conflict);
        }

        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        output.WriteByte((byte)'\n');
    }

    private static void Write(Utf8JsonWriter json, TransactionConflict conflict)
    {
        json.WriteStartObject();
        json.WriteStartObject("span");
        json.WriteBase64String("key", conflict.Range.Key.Span);
        json.WriteBase64String("range_end", conflict.Range.End.Span);
        json.WriteEndObject();
        json.WriteBase64String("key", conflict.Key.Span);
        json.WriteBoolean("deleted", conflict.IsDeleted);
        json.WriteNumber("base_revision", conflict.BaseRevision);
        json.WriteNumber("revision", conflict.Revision);
        json.WriteString("label", conflict.Label);
        json.WriteString("winner_label", conflict.WinnerLabel);
        json.WriteEndObject();
    }
}
