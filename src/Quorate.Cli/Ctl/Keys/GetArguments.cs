using System.CommandLine;
using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The arguments and options of <c>get</c>, on the command line and in the shell.</summary>
internal sealed class GetArguments
{
    private readonly ReadOptions _reads;
    private readonly DisplayOptions _shown;
    private readonly MatchOption _match = new();

    private readonly Option<HistoryPoint?> _at =
        PointOption.Create("--at", $"Read at a point in history: {PointOption.Forms}.");

    private readonly Option<bool> _failMissing = new("--fail-missing")
    {
        Description = "Exit with code 3 if no key is found.",
    };

    public GetArguments(IKeyArguments keys)
    {
        _reads = new ReadOptions(keys);
        _shown = new DisplayOptions(_reads);
    }

    public void AddTo(Command command, ClientOptions options)
    {
        _reads.AddTo(command);
        _match.AddTo(command);
        command.Options.Add(_at);
        _shown.AddTo(command, options);
        command.Options.Add(_failMissing);
    }

    /// <exception cref="CommandException">The pattern is invalid, or the options conflict.</exception>
    public GetRequest Read(ParseResult parsed)
    {
        var (get, point) = (_reads.Read(parsed), parsed.GetValue(_at));
        var pattern = _match.Read(parsed, get.Keys);
        var others = get.Options! with { Limit = 0, KeysOnly = false, CountOnly = false };
        if (point is not null && others != new GetOptions())
        {
            throw CommandException.Usage(
                "--at cannot be combined with --rev, sorting, revision filters or a stale read");
        }

        return new GetRequest(get, pattern, point);
    }

    /// <summary>What to print of each key.</summary>
    public KeyParts PartsOf(ParseResult parsed) => _shown.Read(parsed);

    /// <summary>Whether the command fails if it finds no key.</summary>
    public bool FailsIfMissing(ParseResult parsed) => parsed.GetValue(_failMissing);
}
