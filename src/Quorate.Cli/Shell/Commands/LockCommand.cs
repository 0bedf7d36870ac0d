using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary><c>lock NAME</c></summary>
internal sealed class LockCommand(KeyArguments keys) : ReplCommand
{
    private readonly Argument<string?> _name = keys.Bytes("NAME");
    private readonly Option<bool> _try = KeyArguments.Flag("--try", "fail instead of waiting");
    private readonly Option<long> _seconds =
        Duration.TtlOption("--ttl", "how long the lock is kept if the shell dies; default 10s", 10, int.MaxValue);

    /// <inheritdoc/>
    public override Command Syntax => field ??= new("lock", "Acquire a lock and hold it.") { _try, _seconds, _name };

    /// <inheritdoc/>
    public override string Details => "Held until `unlock` or exit. Uses the same locks as `quorate lock`.";

    /// <inheritdoc/>
    public override string Examples => "lock \"deploy\"; put \"version\" \"2\"; unlock \"deploy\"";

    /// <inheritdoc/>
    public override bool TakesBytes => true;

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => true;

    /// <inheritdoc/>
    public override async Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var options = parsed.GetValue(_seconds) is >= 1 and var seconds
            ? new HoldOptions { TimeToLive = TimeSpan.FromSeconds(seconds) }
            : throw new CommandException("--ttl must be at least 1s");
        var held = await session.Locks.AcquireAsync(
            keys.One(parsed, _name), options, waits: !parsed.GetValue(_try), cancellationToken);
        session.Out.WriteLine($"Locked {session.Notation.WordOf(held.Name)} with fencing token {held.Fence}");
    }
}
