using System.CommandLine;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>The etcdctl-compatible arguments of <c>del</c>.</summary>
internal sealed class DeletionOptions(IKeyArguments keys)
{
    private readonly Option<bool> _previous = new("--prev-kv") { Description = "Print the deleted keys and values." };

    public void AddTo(Command command)
    {
        keys.AddTo(command);
        command.Options.Add(_previous);
    }

    public Op.Delete Read(ParseResult parsed) => new(
        keys.Read(parsed), new DeleteOptions { ReturnPrevious = parsed.GetValue(_previous) });
}
