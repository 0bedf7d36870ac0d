using System.CommandLine;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>unwatch [NUMBER]</c></summary>
internal sealed class UnwatchCommand : ReplCommand
{
    private readonly Argument<string?> _number = new("NUMBER") { Arity = ArgumentArity.ZeroOrOne };

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("unwatch", "Stop a watch, or all watches.") { _number };

    /// <inheritdoc/>
    public override string Details => "`watch` lists the watches and their numbers.";

    /// <inheritdoc/>
    public override string Examples => "unwatch 1\nunwatch";

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken) =>
        session.Watches.StopAsync(
            parsed.GetValue(_number) is not { } word ? null
            : session.Watches.Running.FirstOrDefault(watch => $"{watch.Number}" == word) is ( > 0 and var found, _)
                ? found
                : throw new CommandException($"no watch has the number '{word}'; `watch` lists them"));
}
