using System.CommandLine;
using System.Text.Json;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary><c>quorate locks [PREFIX]</c></summary>
internal static class LocksCommand
{
    public static Command Create(CliContext context)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "List only the names that start with this. You need permission to read all keys under it. "
                + "A semaphore has a line for each holder and waiter, oldest first, because its limit is not stored.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("locks", "List locks and elections, with their holders.") { prefix };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var survey = new LockSurvey(call, cancellationToken);
            Print(call, await survey.RunAsync(ArgumentBytes.Of(parsed.GetValue(prefix) ?? "")));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static void Print(ClientCall call, IReadOnlyList<ListedLock> locks)
    {
        var context = call.Context;
        if (call.WantsJson)
        {
            context.Out.WriteLine(EtcdJson.Object(json => Write(json, locks)));
        }
        else if (locks.Count > 0)
        {
            TableColumn[] columns =
            [
                new("name"), new("kind", Rank: 1), new("holder"), new("age") { IsNumber = true },
                new("waiters") { IsNumber = true }, new("lease"), new("value", Rank: 2) { MayBeCut = true },
            ];
            var now = context.Time.GetUtcNow();
            call.Print(columns, [.. locks.Select(one => RowOf(one, now))], withTitles: call.WantsTable);
        }
        else if (context.OutputIsTerminal)
        {
            context.Error.WriteLine("no locks found");
        }

        foreach (var one in locks.Where(static one => one.Blocker is not null))
        {
            context.Warn(
                $"the key {DiffPrinter.Quote(one.Blocker!.Key)} is older than all callers of "
                + $"{DiffPrinter.Quote(one.Name)}, so they may be waiting for it; every key under a lock's name counts "
                + "as a holder");
        }
    }

    private static TableRow RowOf(ListedLock one, DateTimeOffset now) => new(
        $"{one.Name}", NameOf(one.Kind), one.Caller.Author ?? "", one.Caller.AgeAt(now) ?? "", $"{one.Waiters}",
        $"{one.Caller.Key.Lease}", $"{one.Caller.Key.Value}");

    private static string NameOf(LockKind kind) =>
        kind == LockKind.ReaderWriter ? "rwlock" : kind.ToString().ToLowerInvariant();

    private static void Write(Utf8JsonWriter json, IReadOnlyList<ListedLock> locks)
    {
        json.WriteStartArray("locks");
        foreach (var one in locks)
        {
            json.WriteStartObject();
            json.WriteBase64String("name", one.Name.Span);
            json.WriteString("kind", NameOf(one.Kind));
            ChangesJson.WriteStamp(json, one.Caller.Change);
            if (one.Waiters is { } waiters)
            {
                json.WriteNumber("waiters", waiters);
            }

            json.WritePropertyName("kv");
            EtcdJson.WriteKey(json, one.Caller.Key);
            if (one.Blocker is { } blocker)
            {
                json.WriteBase64String("blocked_by", blocker.Key.Span);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
