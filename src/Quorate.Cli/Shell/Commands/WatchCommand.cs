using System.CommandLine;
using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>watch [KEY] [MAXKEY]</c></summary>
internal sealed class WatchCommand(KeyArguments keys) : ReplCommand
{
    private readonly KeySelection _keys = new(keys, isOptional: true);
    private readonly Option<long> _revision = NumberOption.Create("--rev", "start at this revision");
    private readonly Option<bool> _once = KeyArguments.Flag("--once", "stop after the first change");

    /// <inheritdoc/>
    public override Command Syntax =>
        field ??= _keys.AddTo(new("watch", "Watch keys in the background.") { _revision, _once });

    /// <inheritdoc/>
    public override string Details =>
        "Prints changes between commands until `unwatch`. Without KEY, lists watches.";

    /// <inheritdoc/>
    public override string Examples => "watch \"config\"\nwatch --prefix \"jobs/\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        if (parsed.CommandResult.Tokens.Count == 0 && !_keys.IsRange(parsed))
        {
            var lines = session.Watches.Running
                .Select(one => $"[watch {one.Number}] {session.Notation.WordOf(one.Keys)}");
            session.Out.WriteLine(string.Join('\n', lines.DefaultIfEmpty("Nothing is watched")));
            return;
        }

        var watched = _keys.Read(parsed);
        var (number, first) = await session.Watches.StartAsync(
            watched, parsed.GetValue(_revision), parsed.GetValue(_once), cancellationToken);
        session.Out.WriteLine(
            $"Watching {session.Notation.WordOf(watched)} from revision {first}; `unwatch {number}` stops it");
    }
}
