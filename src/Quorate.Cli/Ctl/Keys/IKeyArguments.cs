using System.CommandLine;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// The arguments that select a key or a range. The command line follows etcdctl in them and the shell Permazen, but
/// both share all other options of <c>get</c>, <c>del</c> and <c>watch</c>.
/// </summary>
internal interface IKeyArguments
{
    void AddTo(Command command);

    KeyRange Read(ParseResult parsed);
}
