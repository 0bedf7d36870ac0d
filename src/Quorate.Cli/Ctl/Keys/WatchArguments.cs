using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>watch</c>, on the command line and in the shell.</summary>
internal sealed class WatchArguments(IKeyArguments keys)
{
    private const string CommandMark = "--";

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

    // A hidden option that holds the command to run for each change. As plain arguments, the command's words would be
    // parsed as keys.
    private readonly Option<string[]> _command = new("--run") { Hidden = true, DefaultValueFactory = _ => [] };

    /// <summary>
    /// Rewrites the words after <c>--</c> as <c>--run</c> options, so that they are not parsed as keys. No command
    /// starts with a dash, so such a word is a key, and the command then follows a second <c>--</c>.
    /// </summary>
    public static string[] MarkCommand(IReadOnlyList<string> words)
    {
        string[] own = [.. words.TakeWhile(word => word != CommandMark)];
        string[] rest = [.. words.Skip(own.Length + 1)];
        string[] keys = rest is [['-', ..], ..] ? [CommandMark, .. rest.TakeWhile(word => word != CommandMark)] : [];
        return [.. own, .. rest.Skip(keys.Length).Select(word => $"--run={word}"), .. keys];
    }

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
        return new(pattern is null ? range : KeyRange.All, options, parsed.GetValue(_command) ?? [])
        {
            WantsInitial = parsed.GetValue(_initial),
        };
    }
}
