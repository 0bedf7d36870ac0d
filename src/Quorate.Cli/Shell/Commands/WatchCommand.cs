using System.CommandLine;
using Quorate.Cli.Ctl.Keys;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>watch [KEY] [MAXKEY]</c></summary>
internal sealed class WatchCommand : ReplCommand
{
    private readonly KeySelection _keys;
    private readonly WatchArguments _arguments;
    private readonly Option<bool> _once = KeyArguments.Flag("--once", "Stop after the first change.");

    public WatchCommand(KeyArguments keys)
    {
        _keys = new KeySelection(keys, isOptional: true);
        _arguments = new WatchArguments(_keys);
        var syntax = new Command("watch", "Watch keys in the background.") { _once };
        _arguments.AddBackgroundTo(syntax);
        Syntax = KeyCommand.WithoutSwitchValues(syntax);
    }

    /// <inheritdoc/>
    public override Command Syntax { get; }

    /// <inheritdoc/>
    public override string Details =>
        "Prints changes between commands until `unwatch`. Without KEY, lists watches.";

    /// <inheritdoc/>
    public override string Examples => "watch \"config\"\nwatch --prefix \"jobs/\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override IEnumerable<string> ArgumentsOf(IReadOnlyList<ReplWord> words) =>
        KeyCommand.WordsFor(Syntax, words);

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        if (!_keys.AreGiven(parsed))
        {
            var lines = session.Watches.Running.Select(one => $"[watch {one.Number}] {one.Keys}");
            session.Out.WriteLine(string.Join('\n', lines.DefaultIfEmpty("Nothing is watched")));
            return;
        }

        var order = _arguments.Read(parsed);
        var keys = session.Notation.WordOf(order.Options.Match.IsEmpty ? order.Keys : order.Options.Match);
        var (number, first) = await session.Watches.StartAsync(order, keys, parsed.GetValue(_once), cancellationToken);
        session.Out.WriteLine($"Watching {keys} from revision {first}; `unwatch {number}` stops it");
    }
}
