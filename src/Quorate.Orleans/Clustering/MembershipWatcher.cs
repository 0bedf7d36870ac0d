using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>
/// Reads the membership table whenever it changes, so that a table that went backwards is repaired before another silo
/// joins it, and a silo that it excludes stops. Orleans itself reads the table only once a minute.
/// </summary>
internal sealed class MembershipWatcher(SiloMembershipTable table)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly WatchOptions Options = new() { CreatedNotify = true, DetectsRollback = true };

    public async Task WatchAsync(CancellationToken stopped)
    {
        var isFailing = false;
        while (true)
        {
            try
            {
                var client = await table.Store.FindClientAsync(stopped).ConfigureAwait(false);
                await foreach (var _ in client.Watch.WatchAsync(table.RowsAndVersion, Options, stopped)
                    .ConfigureAwait(false))
                {
                    await table.RefreshSiloAsync(stopped).ConfigureAwait(false);
                    isFailing = false;
                }
            }
            catch (Exception error) when (error is QuorateException or OrleansException)
            {
                // Every lost connection ends the watch as compacted.
                if (!isFailing && error is not QuorateException { Reason: QuorateErrorReason.Compacted })
                {
                    isFailing = true;
                    table.Store.Logger.MembershipWatchFailed(error.Message);
                }
            }

            await Task.Delay(RetryDelay, stopped).ConfigureAwait(false);
        }
    }
}
