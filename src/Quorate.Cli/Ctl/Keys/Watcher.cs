using System.Text;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>Prints changes as they arrive, and runs a command for each. Several watches may run at once.</summary>
internal sealed class Watcher(ClientCall call)
{
    private readonly ResponsePrinter _printer = call.NewPrinter();
    private readonly Lock _gate = new();

    /// <summary>Runs until it is cancelled or the output is closed.</summary>
    /// <exception cref="CommandException">The command has failed.</exception>
    /// <exception cref="QuorateException">The watch has failed.</exception>
    public Task RunAsync(WatchOrder order, CancellationToken cancellationToken) => order.Settle is { } quietTime
        ? new SettledWatch(call, order, quietTime).RunAsync(cancellationToken)
        : PrintAsync(order, cancellationToken);

    private async Task PrintAsync(WatchOrder order, CancellationToken cancellationToken)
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

                await RunForAsync(response, order, cancellationToken);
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

    private async Task RunForAsync(WatchAnswer response, WatchOrder order, CancellationToken cancellationToken)
    {
        foreach (var change in order.Command.Count > 0 ? response.Events : [])
        {
            var variables = Variables(response, change);
            WarnOfOmitted(change, variables, order.PipesValue);
            var command = new ChildCommand(order.Command) { Input = order.PipesValue ? change.Value.Memory : default };
            var code = await command.RunAsync(call.Context, variables, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            if (code != 0)
            {
                throw new CommandException($"'{order.Command[0]}' exited with code {code}");
            }
        }
    }

    // A script that took a missing variable for an empty value would write an empty file.
    private void WarnOfOmitted(WatchEvent change, IEnumerable<(string Name, string? Value)> variables, bool pipesValue)
    {
        var omitted = variables.Where(static one => one.Value is null).Select(static one => one.Name)
            .Where(name => !(pipesValue && IsValue(name))).ToList();
        if (omitted.Count > 0)
        {
            var key = TablePrinter.Printable(GoText.Quote(change.Key.Span));
            var advice = omitted.Exists(IsValue) ? "; add --stdin to pass each value as standard input" : "";
            call.Context.WarnNow(
                $"the command for {key} runs without {string.Join(" and ", omitted)}, which would be "
                + $"{ChildCommand.VariableLimits}{advice}");
        }

        static bool IsValue(string name) => name.EndsWith("_VALUE", StringComparison.Ordinal);
    }

    // As in etcdctl, the ETCD_WATCH_* variables are Go-quoted and report the response's revision. Quorate's own
    // variables are unquoted and report the event's revision.
    private static (string Name, string? Value)[] Variables(WatchAnswer response, WatchEvent change)
    {
        var type = change.Kind == WatchEventKind.Put ? "PUT" : "DELETE";
        return
        [
            ("ETCD_WATCH_REVISION", $"{response.Header.Revision}"),
            ("ETCD_WATCH_EVENT_TYPE", $"\"{type}\""),
            ("ETCD_WATCH_KEY", Quoted(change.Key)),
            ("ETCD_WATCH_VALUE", Quoted(change.Value)),
            ("QUORATE_WATCH_REVISION", $"{change.Revision}"),
            ("QUORATE_WATCH_EVENT_TYPE", type),
            ("QUORATE_WATCH_KEY", ChildCommand.ToVariable(change.Key.Span)),
            ("QUORATE_WATCH_VALUE", ChildCommand.ToVariable(change.Value.Span)),
        ];

        static string? Quoted(Bytes bytes) => ChildCommand.ToVariable(Encoding.UTF8.GetBytes(GoText.Quote(bytes.Span)));
    }
}
