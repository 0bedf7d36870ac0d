using System.CommandLine;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary><c>quorate lock NAME [-- COMMAND ARGS]</c></summary>
internal static class LockCommand
{
    // The default TTL of a lock, which is the same as in etcdctl.
    private const long TimeToLiveSeconds = 10;

    public static Command Create(CliContext context)
    {
        var name = new Argument<string>("NAME")
        {
            Description = "The lock name. The lock uses the keys under NAME/, so do not store data there.",
        };
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "A command to run while the lock is held. Put -- before it if it has options.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var seconds = Duration.TtlOption(
            "--ttl", "How long the lock is kept if this process dies: seconds, or a duration such as 1m.",
            TimeToLiveSeconds, maxSeconds: int.MaxValue);
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("lock", "Hold a lock until Ctrl-C, or while a command runs.")
        {
            name, words, seconds,
        };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            var (lockName, ttl) = (parsed.GetRequiredValue(name), TimeSpan.FromSeconds(parsed.GetValue(seconds)));
            var holder = new Holder(call, lockName, interruption);
            return await holder.RunAsync(
                (client, hold, stop) => client.Lock.AcquireAsync(lockName, hold with { TimeToLive = ttl }, stop),
                held => parsed.GetValue(words) is { Length: > 0 } toRun
                    ? RunAsync(toRun, held, holder, interruption)
                    : holder.KeepAsync(held));
        });
        return command;
    }

    // Runs the user's command, and stops it if the lock is lost, because another client may then hold the lock.
    private static async Task<int> RunAsync(string[] words, IHeldLock held, Holder holder, Interruption interruption)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, interruption.Token);
        var (key, revision) = ($"{held.Key}", $"{held.Answer.Header.Revision}");
        var code = await ChildCommand.RunAsync(
            words,
            [
                ("ETCD_LOCK_KEY", key), ("ETCD_LOCK_REV", revision),
                ("QUORATE_LOCK_KEY", key), ("QUORATE_LOCK_REV", revision),
            ],
            hasInput: true,
            either.Token);
        holder.ThrowIfLost(held);
        return code;
    }
}
