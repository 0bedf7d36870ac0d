using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Parses one <c>put</c>, <c>get</c> or <c>del</c> of a transaction, with the same syntax as the commands.
/// </summary>
internal sealed class RequestLine
{
    private readonly WriteOptions _writes = new();
    private readonly ReadOptions _reads = new(KeyOptions.ToRead());
    private readonly DeletionOptions _deletes = new(KeyOptions.ToDelete());
    private readonly Command _line;

    public RequestLine()
    {
        var (put, get, del) =
            (new Command(PutCommand.Name), new Command(GetCommand.Name), new Command(DelCommand.Name));
        _writes.AddTo(put);
        _reads.AddTo(get);
        _deletes.AddTo(del);
        _line = new Command("txn") { put, get, del };
    }

    /// <exception cref="CommandException">The line is not a valid operation.</exception>
    public Op Read(string line)
    {
        var words = LineWords.Split(line);
        words[0] = words[0].ToLowerInvariant();
        var command = _line.Subcommands.FirstOrDefault(known => known.Name == words[0]);
        string[] args = command is null ? [.. words] : [.. ClientArguments.SettleSwitches(words, command)];
        var parsed = _line.Parse(args, CommandParser.Configuration);
        var (_, faults) = UsageErrors.Of(
            parsed, args, isQuoted: word => line.Contains($"\"{word}\"") || line.Contains($"'{word}'"));
        return faults.Count > 0 ? throw CommandException.Usage(string.Join("; ", faults))
            : parsed.CommandResult.Command.Name switch
            {
                PutCommand.Name => _writes.Read(parsed, input: null),
                GetCommand.Name => _reads.Read(parsed),
                _ => _deletes.Read(parsed),
            };
    }
}
