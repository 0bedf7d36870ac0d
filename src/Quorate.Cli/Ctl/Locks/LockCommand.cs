using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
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
        var limit = NumberOption.Create(
            "--limit",
            "Use the semaphore NAME, which N callers can hold at once. All of them must pass the same N. It is "
            + "separate from the lock NAME.",
            most: int.MaxValue);
        var options = new ClientOptions(context) { FailsOverEarly = true };
        var command = new Command("lock", "Hold a lock until Ctrl-C, or while a command runs.")
        {
            name, words, seconds, skips, waitSeconds, limit,
        };
        options.AddTo(command, printsKeys: true);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            using var interruption = new Interruption(context, cancellationToken);
            var ttl = TimeSpan.FromSeconds(parsed.GetValue(seconds));
            long? holdersMax = parsed.GetResult(limit) is null ? null : parsed.GetValue(limit);
            var wanted = Choose(parsed.GetRequiredValue(name), holdersMax);
            var holder = new Holder(call, wanted.Name, interruption);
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
                    await wanted.TryAcquireAsync(client, hold with { TimeToLive = ttl }, waitLimit, stop)
                    ?? throw await wanted.ExplainHeldAsync(call, stop),
                held => parsed.GetValue(words) is { Length: > 0 } toRun
                    ? RunAsync(context, toRun, held, holder, interruption)
                    : holder.KeepAsync(held));
        });
        return command;
    }

    private static WantedLock Choose(string name, long? limit) => limit switch
    {
        null => new(name, Limit: null),
        0 => throw CommandException.Usage("--limit must be at least 1"),
        _ => new(LockKeys.OfSemaphore(name), (int)limit),
    };

    // Runs the user's command, and stops it if the lock is lost, because another client may then hold the lock.
    private static async Task<int> RunAsync(
        CliContext context, string[] words, IHeldLock held, Holder holder, Interruption interruption)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, interruption.Token);
        var (key, revision) = ($"{held.Key}", $"{held.Answer.Header.Revision}");
        var job = new ChildCommand(words) { IsMainJob = true };
        var code = await job.RunAsync(
            context,
            [
                ("ETCD_LOCK_KEY", key), ("ETCD_LOCK_REV", revision),
                ("QUORATE_LOCK_KEY", key), ("QUORATE_LOCK_REV", revision),
            ],
            either.Token,
            held.Lost);
        holder.ThrowIfLost(held);
        return code;
    }
}
