using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>watch</c>, on the command line and in the shell.</summary>
internal sealed class WatchArguments(IKeyArguments keys)
{
    private readonly MatchOption _match = new();

    private readonly Option<bool> _initial = new("--initial")
    {
        Description = "First print the current values as puts, and then every later change. After a compaction or a "
            + "restore, print a warning, the values again, and the missed deletes.",
    };

    private readonly Option<long> _revision = NumberOption.Create(
        "--rev", "Start watching at this revision; 0 means now.");

    private readonly Option<bool> _previous = new("--prev-kv") { Description = "Also print the previous value." };

    private readonly Option<bool> _reportsProgress = new("--progress-notify")
    {
        Description = "Periodically print the current revision while there are no changes.",
    };

    private readonly Option<TimeSpan?> _settle = Duration.Option(
        "--settle",
        "Instead of printing changes, run COMMAND once when they have been quiet for this long, or at the latest "
        + $"after {ChangeBursts.DelayFactorMax} times as long. With --initial, it also runs at the start. It gets "
        + "QUORATE_WATCH_REVISION, but no password and no flag, so set QUORATE_ENDPOINTS for both. The watch "
        + "continues if it fails.");

    private readonly Option<bool> _pipesValue = new("--stdin")
    {
        Description = "Pass each value to COMMAND as standard input. QUORATE_WATCH_VALUE cannot hold one that is "
            + $"{ChildCommand.VariableLimits}.",
    };

    private readonly Option<string[]> _command = TrailingCommand.NewOption();

    /// <summary>Adds the options of a watch that prints between the commands of a shell.</summary>
    public void AddBackgroundTo(Command command)
    {
        keys.AddTo(command);
        _match.AddTo(command);
        command.Options.Add(_initial);
        command.Options.Add(_revision);
        command.Options.Add(_previous);
    }

    public void AddTo(Command command)
    {
        AddBackgroundTo(command);
        command.Options.Add(_reportsProgress);
        command.Options.Add(_settle);
        command.Options.Add(_pipesValue);
        command.Options.Add(_command);
    }

    /// <summary>Builds the watch request.</summary>
    /// <exception cref="CommandException">The pattern is invalid, or the options conflict.</exception>
    public WatchOrder Read(ParseResult parsed)
    {
        var range = keys.Read(parsed);
        var pattern = _match.Read(parsed, range);
        var options = new WatchOptions
        {
            StartRevision = parsed.GetValue(_revision),
            ReturnPrevious = parsed.GetValue(_previous),
            TellProgress = parsed.GetValue(_reportsProgress),
            Match = pattern?.Text ?? default,
        };
        if (parsed.GetValue(_initial) && options.StartRevision != 0)
        {
            throw CommandException.Usage("--initial starts at the current revision, and cannot be combined with --rev");
        }

        // The client narrows the range to that of the pattern.
        var order = new WatchOrder(pattern is null ? range : KeyRange.All, options, parsed.GetValue(_command) ?? [])
        {
            WantsInitial = parsed.GetValue(_initial),
            Settle = parsed.GetValue(_settle),
            PipesValue = parsed.GetValue(_pipesValue),
        };
        return order switch
        {
            { Settle: not null, PipesValue: true } =>
                throw CommandException.Usage("--settle passes no values, and cannot be combined with --stdin"),
            { Settle: not null, Command: [] } or { PipesValue: true, Command: [] } =>
                throw CommandException.Usage("--settle and --stdin need a command; append -- COMMAND ARGS"),
            _ => order,
        };
    }
}
