using System.Text;
using System.Text.Unicode;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>Prints changes as they arrive, and runs a command for each. Several watches may run at once.</summary>
internal sealed class Watcher(ClientCall call)
{
    // Linux limits an environment variable to less than 128 KiB, including its name.
    private const int VariableBytesMax = (128 * 1024) - 64;

    private readonly ResponsePrinter _printer = call.NewPrinter();
    private readonly Lock _gate = new();

    /// <summary>Runs until it is cancelled or the output is closed.</summary>
    /// <exception cref="CommandException">The command has failed.</exception>
    /// <exception cref="QuorateException">The watch has failed.</exception>
    public async Task RunAsync(WatchOrder order, CancellationToken cancellationToken)
    {
        await foreach (var update in order.RunAsync(call, call.Context.WarnNow, cancellationToken))
        {
            if (call.Context.IsOutputClosed())
            {
                return;
            }

            if (update.Events.Count > 0 || update.Kind == WatchUpdateKind.Changes)
            {
                var response = new WatchAnswer(update.Header with { Revision = update.Revision }, update.Events);
                lock (_gate)
                {
                    _printer.Print(response);
                }

                await RunForAsync(response, order.Command, cancellationToken);
            }

            if (update.Kind is WatchUpdateKind.Reset or WatchUpdateKind.Synced)
            {
                lock (_gate)
                {
                    PrintMarker(update);
                }
            }
        }
    }

    // Except in JSON, markers go to standard error, so that the output keeps etcdctl's format.
    private void PrintMarker(WatchUpdate marker)
    {
        var context = call.Context;
        if (call.WantsJson)
        {
            var line = EtcdJson.Object(json =>
            {
                EtcdJson.WriteHeader(json, marker.Header, "Header");
                json.WriteStartArray("Events");
                json.WriteEndArray();
                json.WriteBoolean($"{marker.Kind}", true);
            });
            context.RawOut.Write(Encoding.UTF8.GetBytes($"{line}\n"));
            context.RawOut.Flush();
        }
        else if (marker.Kind == WatchUpdateKind.Synced && context.OutputIsTerminal)
        {
            context.Error.WriteLine($"up to date at revision {marker.Revision}; waiting for changes");
        }
    }

    private async Task RunForAsync(
        WatchAnswer response, IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        foreach (var change in command.Count > 0 ? response.Events : [])
        {
            var code = await ChildCommand.RunAsync(
                call.Context, command, Variables(response, change), isUnderLock: false, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            if (code != 0)
            {
                throw new CommandException($"'{command[0]}' exited with code {code}");
            }
        }
    }

    // As in etcdctl, the ETCD_WATCH_* variables are Go-quoted and report the response's revision. Quorate's own
    // variables are unquoted and report the event's revision.
    private static IEnumerable<(string Name, string Value)> Variables(WatchAnswer response, WatchEvent change)
    {
        var type = change.Kind == WatchEventKind.Put ? "PUT" : "DELETE";
        (string, string?)[] all =
        [
            ("ETCD_WATCH_REVISION", $"{response.Header.Revision}"),
            ("ETCD_WATCH_EVENT_TYPE", $"\"{type}\""),
            ("ETCD_WATCH_KEY", GoText.Quote(change.Key.Span)),
            ("ETCD_WATCH_VALUE", GoText.Quote(change.Value.Span)),
            ("QUORATE_WATCH_REVISION", $"{change.Revision}"),
            ("QUORATE_WATCH_EVENT_TYPE", type),
            ("QUORATE_WATCH_KEY", TextOf(change.Key)),
            ("QUORATE_WATCH_VALUE", TextOf(change.Value)),
        ];
        return from variable in all
               where variable.Item2 is not null && Encoding.UTF8.GetByteCount(variable.Item2) <= VariableBytesMax
               select (variable.Item1, variable.Item2);
    }

    private static string? TextOf(Bytes bytes) =>
        Utf8.IsValid(bytes.Span) && !bytes.Span.Contains((byte)0) ? $"{bytes}" : null;
}
