using System.CommandLine;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>del</c>.</summary>
internal sealed class DeletionOptions
{
    private readonly KeyOptions _keys = KeyOptions.ToDelete();
    private readonly Option<bool> _previous = new("--prev-kv") { Description = "Print the deleted keys and values." };

    public void AddTo(Command command)
    {
        _keys.AddTo(command);
        command.Options.Add(_previous);
    }

    public Op.Delete Read(ParseResult parsed) => new(
        _keys.Read(parsed), new DeleteOptions { ReturnPrevious = parsed.GetValue(_previous) });
}
