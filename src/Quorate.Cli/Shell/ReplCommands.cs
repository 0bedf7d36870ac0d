using System.CommandLine;
using Quorate.Cli.Ctl.Cluster;
using Quorate.Cli.Errors;
using Quorate.Cli.Shell.Commands;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Shell;

/// <summary>The list of all shell commands. Register new ones here.</summary>
internal sealed class ReplCommands
{
    public ReplCommands(ReplSession session)
    {
        var (keys, context) = (new KeyArguments(session.Notation), session.Call.Context);
        Groups =
        [
            [
                new KvGetCommand(keys, context), new KvPutCommand(keys, context), new KvRemoveCommand(keys, context),
                new RangeCommand(keys), new KeysCommand(), SharedKeyCommand.List(session), new IncrCommand(keys),
                new KvSaveCommand(keys), new KvLoadCommand(),
            ],
            [
                new BeginCommand(), new CheckCommand(), new CommitCommand(), new RollbackCommand(), new RetryCommand(),
                new TxnCommand(context),
            ],
            SharedKeyCommand.HistoryGroup(session),
            [
                new WatchCommand(keys), new UnwatchCommand(), new LockCommand(keys), new UnlockCommand(keys),
                SharedKeyCommand.Locks(session), SharedCommand.Lease(context),
            ],
            [
                SharedCommand.Status(context), SharedCommand.Member(context),
                .. RaftCommands.All(() => session.Transactions.Current).Select(verb => new RaftVerbCommand(verb)),
            ],
            [SharedCommand.Auth(context), SharedCommand.User(session), SharedCommand.Role(session)],
            [new HelpCommand(this), new InfoCommand(), new TimingCommand(), new QuitCommand()],
        ];
    }

    /// <summary>The commands, grouped as in the help.</summary>
    public IReadOnlyList<IReadOnlyList<ReplCommand>> Groups { get; }

    /// <summary>The names and aliases of all commands.</summary>
    public IEnumerable<string> Names => Groups.SelectMany(group => group).SelectMany(command => command.Names);

    /// <summary>The arguments and options of all commands.</summary>
    public IEnumerable<Command> Syntaxes => Groups.SelectMany(group => group).Select(command => command.Syntax);

    /// <summary>The command of this name; null if there is none.</summary>
    public ReplCommand? TryFind(string name) => Groups.SelectMany(group => group)
        .FirstOrDefault(command => command.Names.Contains(name, StringComparer.OrdinalIgnoreCase));

    /// <summary>The command of this name.</summary>
    /// <exception cref="CommandException">The command is unknown.</exception>
    public ReplCommand Find(string name) => TryFind(name) ?? throw new CommandException(
        $"unknown command '{TablePrinter.Printable(name)}'"
        + (Suggestion.For(name.ToLowerInvariant(), Names) is { } meant ? $", did you mean '{meant}'?" : ".")
        + " Type `help` for a list of commands");
}
