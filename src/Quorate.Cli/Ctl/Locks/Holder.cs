using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Locks;

/// <summary>Acquires a lock or a leadership for a command, and releases it afterwards.</summary>
internal sealed class Holder(ClientCall call, string name, Interruption interruption)
{
    private Bytes? _reported;

    /// <summary>Acquires the lock or leadership, runs <paramref name="body"/>, and returns its exit code.</summary>
    /// <exception cref="CommandException">The wait was interrupted, or the release failed.</exception>
    public async Task<int> RunAsync<T>(
        Func<IQuorateClient, HoldOptions, CancellationToken, Task<T>> acquire, Func<T, Task<int>> body)
        where T : IHold
    {
        await using var hold = await AcquireAsync(acquire);
        var code = await body(hold);
        try
        {
            await hold.ReleaseAsync(CancellationToken.None);
            return code;
        }
        catch (QuorateException error)
        {
            throw new CommandException(error.Message) { ExitCode = code == ExitCodes.Ok ? ExitCodes.Error : code };
        }
    }

    /// <summary>Prints the holder's key, as etcdctl does, and waits for Ctrl-C.</summary>
    /// <exception cref="CommandException">The lease was lost.</exception>
    public async Task<int> KeepAsync(IHold hold)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(hold.Lost, interruption.Token);
        try
        {
            call.NewPrinter().Print(await call.AskAsync(
                client => client.Kv.GetAsync(hold.Key, cancellationToken: either.Token), either.Token));
            await Task.Delay(Timeout.InfiniteTimeSpan, either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            ThrowIfLost(hold);
        }

        return ExitCodes.Ok;
    }

    /// <summary>Fails if the lease was lost, in which case another client may be the holder.</summary>
    public void ThrowIfLost(IHold hold)
    {
        if (hold.Lost.IsCancellationRequested && !interruption.HasCome)
        {
            throw new CommandException(
                $"lost {GoText.Quote(hold.Name.Span)}: its lease expired or was revoked, or its key was deleted; "
                + "another client may hold it");
        }
    }

    private async Task<T> AcquireAsync<T>(Func<IQuorateClient, HoldOptions, CancellationToken, Task<T>> acquire)
    {
        var options = new HoldOptions { OnWaiting = call.Context.ErrorsAreJson ? null : ReportWaiting };
        try
        {
            return await call.AskAsync(client => acquire(client, options, interruption.Token), interruption.Token);
        }
        catch (OperationCanceledException) when (interruption.HasCome)
        {
            throw new CommandException("interrupted while waiting");
        }
    }

    private void ReportWaiting(KeyValue holder)
    {
        if (holder.Key == _reported)
        {
            return;
        }

        _reported = holder.Key;
        var (key, prefix) = (GoText.Quote(holder.Key.Span), GoText.Quote(((Bytes)$"{name}/").Span));
        var lease = holder.Lease == LeaseId.None
            ? ", which has no lease and will not expire"
            : $" (lease {holder.Lease})";
        var advice = holder.Key == (Bytes)$"{name}/{holder.Lease.Value:x}"
            ? ""
            : $" Every key under {prefix} counts as a holder; use a name with no other keys under it.";
        call.Context.Error.WriteLine($"Waiting behind the key {key}{lease}.{advice}");
    }
}
