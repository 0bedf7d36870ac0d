using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary><c>quorate lock NAME [-- COMMAND ARGS]</c></summary>
internal static class LockCommand
{
    // The default TTL of a lock, which is the same as in etcdctl.
    private const long TimeToLiveSeconds = 10;
    private const long WaitSecondsMax = 30 * TimeSpan.SecondsPerDay;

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
        var skips = new Option<bool>("--try")
        {
            Description = $"If the lock is held, exit with code {ExitCodes.LockHeld} instead of waiting.",
        };
        var waitSeconds = Duration.TtlOption(
            "--acquire-timeout",
            $"Exit with code {ExitCodes.LockHeld} if the lock is still held after this long: seconds, or a duration.",
            maxSeconds: WaitSecondsMax);
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("lock", "Hold a lock until Ctrl-C, or while a command runs.")
        {
            name, words, seconds, skips, waitSeconds,
        };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            var (lockName, ttl) = (parsed.GetRequiredValue(name), TimeSpan.FromSeconds(parsed.GetValue(seconds)));
            var holder = new Holder(call, lockName, interruption);
            long? waitLimit = parsed.GetResult(waitSeconds) is null ? null : parsed.GetValue(waitSeconds);
            if (parsed.GetValue(skips))
            {
                if (waitLimit is not null)
                {
                    context.WarnNow($"{skips.Name} does not wait, so {waitSeconds.Name} is ignored; remove one");
                }

                waitLimit = 0;
            }

            return await holder.RunAsync(
                async (client, hold, stop) =>
                    await TryAcquireAsync(client.Lock, lockName, hold with { TimeToLive = ttl }, waitLimit, stop)
                    ?? throw await ExplainNotAcquiredAsync(client, lockName, stop),
                held => parsed.GetValue(words) is { Length: > 0 } toRun
                    ? RunAsync(context, toRun, held, holder, interruption)
                    : holder.KeepAsync(held));
        });
        return command;
    }

    // The time limit starts once another holder is known, so that an unavailable cluster is not mistaken for one.
    private static async Task<IHeldLock?> TryAcquireAsync(
        ILockClient locks, string name, HoldOptions options, long? waitSeconds, CancellationToken stop)
    {
        if (waitSeconds is not { } seconds)
        {
            return await locks.AcquireAsync(name, options, stop);
        }

        var held = await locks.TryAcquireAsync(name, options, stop);
        if (held is not null || seconds == 0)
        {
            return held;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(TimeSpan.FromSeconds(seconds));
        try
        {
            return await locks.AcquireAsync(name, options, limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return null;
        }
    }

    // A key without a lease never expires. Reporting it as a holder would make a scheduler skip the job forever.
    private static async Task<CommandException> ExplainNotAcquiredAsync(
        IQuorateClient client, Bytes name, CancellationToken stop)
    {
        var quoted = GoText.Quote(name.Span);
        try
        {
            // As in an election, the oldest key under the name is the holder.
            var oldest = await client.Election.GetLeaderAsync(name, stop);
            if (oldest.Leader is { } holder && holder.Lease == LeaseId.None)
            {
                return new CommandException(
                    $"the lock {quoted} is blocked by the key {GoText.Quote(holder.Key.Span)}, which has no lease and "
                    + "will not expire; every key under a lock's name counts as a holder, so use a name with no other "
                    + "keys under it");
            }
        }
        catch (QuorateException)
        {
            // The lock was seen to be taken, whether or not its holder can be read now.
        }

        return new CommandException($"the lock {quoted} is held by another client") { ExitCode = ExitCodes.LockHeld };
    }

    // Runs the user's command, and stops it if the lock is lost, because another client may then hold the lock.
    private static async Task<int> RunAsync(
        CliContext context, string[] words, IHeldLock held, Holder holder, Interruption interruption)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, interruption.Token);
        var (key, revision) = ($"{held.Key}", $"{held.Answer.Header.Revision}");
        var code = await ChildCommand.RunAsync(
            context,
            words,
            [
                ("ETCD_LOCK_KEY", key), ("ETCD_LOCK_REV", revision),
                ("QUORATE_LOCK_KEY", key), ("QUORATE_LOCK_REV", revision),
            ],
            isUnderLock: true,
            either.Token,
            held.Lost);
        holder.ThrowIfLost(held);
        return code;
    }
}
