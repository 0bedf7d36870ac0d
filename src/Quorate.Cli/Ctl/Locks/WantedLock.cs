using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary>The lock or semaphore that <c>quorate lock</c> acquires.</summary>
/// <param name="Name">The name, as it is stored.</param>
/// <param name="Limit">The number of holders of a semaphore; null for a lock.</param>
internal sealed record WantedLock(string Name, int? Limit)
{
    /// <summary>
    /// Returns null if the lock is still held after the wait. The wait starts once another holder is known, so that an
    /// unavailable cluster is not mistaken for one.
    /// </summary>
    public async Task<IHeldLock?> TryAcquireAsync(
        IQuorateClient client, HoldOptions options, long? waitSeconds, CancellationToken stop)
    {
        if (waitSeconds is not { } seconds)
        {
            return await WaitAsync(client, options, stop);
        }

        var held = await TryOnceAsync(client, options, stop);
        if (held is not null || seconds == 0)
        {
            return held;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(TimeSpan.FromSeconds(seconds));
        try
        {
            return await WaitAsync(client, options, limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Creates the error for a lock that was not acquired, which names its holder.</summary>
    public async Task<CommandException> ExplainHeldAsync(ClientCall call, CancellationToken stop)
    {
        var quoted = GoText.Quote(((Bytes)Name).Span);
        var oldest = await LockCaller.FindOldestAsync(call.Client, Name, stop);

        // A key without a lease never expires. Reporting it as a holder would make a scheduler skip the job forever.
        if (Limit is null && oldest is not null && oldest.Key.Lease == LeaseId.None)
        {
            return new CommandException(
                $"the lock {quoted} is blocked by the key {GoText.Quote(oldest.Key.Key.Span)}, which has no lease and "
                + "will not expire; every key under a lock's name counts as a holder, so use a name with no other "
                + "keys under it");
        }

        var holder = oldest?.DescribeAt(call.Context.Time.GetUtcNow());
        var message = Limit is null
            ? $"the lock {quoted} is held by another client{holder}"
            : $"the semaphore {quoted} has reached its limit of {Limit}; give its name to `quorate locks` to list "
                + "its holders";
        return new CommandException(message) { ExitCode = ExitCodes.LockHeld };
    }

    private Task<IHeldLock> WaitAsync(IQuorateClient client, HoldOptions options, CancellationToken stop) =>
        Limit is { } limit
            ? client.AcquireSemaphoreAsync(Name, limit, options, stop)
            : client.Lock.AcquireAsync(Name, options, stop);

    private Task<IHeldLock?> TryOnceAsync(IQuorateClient client, HoldOptions options, CancellationToken stop) =>
        Limit is { } limit
            ? client.TryAcquireSemaphoreAsync(Name, limit, options, stop)
            : client.Lock.TryAcquireAsync(Name, options, stop);
}
