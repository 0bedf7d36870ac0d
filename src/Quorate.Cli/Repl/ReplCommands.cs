using Quorate.Cli.Cluster;
using Quorate.Cli.Repl.Commands;

namespace Quorate.Cli.Repl;

/// <summary>The commands of the shell. A new one is a class, and a line here.</summary>
internal sealed class ReplCommands
{
    public ReplCommands(ReplSession session)
    {
        var (keys, surroundings) = (new KeyArguments(session.Notation), session.Call.Surroundings);
        Groups =
        [
            [
                new KvGetCommand(keys), new KvPutCommand(keys), new KvRemoveCommand(keys), new RangeCommand(keys),
                new IncrCommand(keys), new KvSaveCommand(keys), new KvLoadCommand(),
            ],
            [
                new BeginCommand(), new CheckCommand(), new CommitCommand(), new RollbackCommand(), new RetryCommand(),
                new TxnCommand(surroundings),
            ],
            [
                new WatchCommand(keys), new UnwatchCommand(), new LockCommand(keys), new UnlockCommand(keys),
                SharedCommand.Lease(surroundings),
            ],
            [
                SharedCommand.Status(surroundings), SharedCommand.Member(surroundings),
                .. RaftCommands.All(() => session.Transactions.Current).Select(verb => new RaftVerbCommand(verb)),
            ],
            [new HelpCommand(this), new InfoCommand(), new HistoryCommand(), new TimingCommand(), new QuitCommand()],
        ];
    }

    /// <summary>All of them, as they are listed.</summary>
    public IReadOnlyList<IReadOnlyList<ReplCommand>> Groups { get; }

    /// <summary>All their names.</summary>
    public IEnumerable<string> Names => Groups.SelectMany(group => group).SelectMany(command => command.Names);

    /// <summary>The command of this name; null if there is none.</summary>
    public ReplCommand? TryFind(string name) =>
        Groups.SelectMany(group => group).FirstOrDefault(command => command.Names.Contains(name));

    /// <summary>The command of this name.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public ReplCommand Find(string name) => TryFind(name) ?? throw new CommandException(
        $"unknown command '{TablePrinter.Printable(name)}'"
        + $"{(Suggestion.For(name, Names) is { } meant ? $", did you mean '{meant}'?" : "")}; `help` lists them all");
}
