using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Runs <c>watch -i</c>. Each input line starts another watch, and <c>progress</c> requests a progress notification.
/// </summary>
internal sealed class WatchLines(ClientCall call, LineReader input)
{
    private readonly Watcher _watcher = new(call);
    private readonly KeyOptions _keys = KeyOptions.ToWatch(call.Context.Environment);

    private WatchArguments Arguments => field ??= new(_keys);

    /// <summary>
    /// Runs the command on each input line. After the input ends, the watches continue until cancelled.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var line = new Command(WatchCommand.Name);
        Arguments.AddTo(line);
        var watches = new List<Task>();
        while (await input.ReadLineAsync(cancellationToken) is { } text)
        {
            try
            {
                switch (LineWords.Split(text))
                {
                    case []:
                        break;
                    case ["progress"]:
                        await call.Client.Watch.RequestProgressAsync(cancellationToken);
                        break;
                    case [WatchCommand.Name, .. var rest]:
                        watches.Add(WatchAsync(Read(line, [.. rest]), cancellationToken));
                        break;
                    default:
                        throw CommandException.Usage($"unknown request '{text}'; expected `watch KEY` or `progress`");
                }
            }
            catch (CommandException e)
            {
                CommandError.Of(e).Print(call.Context);
            }
        }

        await Task.WhenAll(watches);
    }

    private WatchOrder Read(Command line, string[] words)
    {
        string[] args = [.. ClientArguments.SettleSwitches(TrailingCommand.Mark(words), line)];
        var parsed = line.Parse(args, CommandParser.Configuration);
        var (_, faults) = UsageErrors.Of(parsed, args);
        if (faults.Count > 0 || _keys.AreMissing(parsed.CommandResult))
        {
            throw CommandException.Usage(faults.Count > 0 ? string.Join("; ", faults) : "KEY is missing");
        }

        var order = Arguments.Read(parsed);
        return order with { Options = order.Options with { TellProgress = true } };
    }

    // The failure of one watch does not stop the others.
    private async Task WatchAsync(WatchOrder order, CancellationToken cancellationToken)
    {
        try
        {
            await _watcher.RunAsync(order, cancellationToken);
        }
        catch (QuorateException e)
        {
            CommandError.Of(e).Print(call.Context);
        }
        catch (CommandException e)
        {
            CommandError.Of(e).Print(call.Context);
        }
    }
}
