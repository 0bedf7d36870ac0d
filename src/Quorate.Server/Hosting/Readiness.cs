using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>
/// Logs once that the node is ready, with etcd's meaning: the cluster has recorded this member's name and client URLs,
/// and a linearizable read has succeeded here, so there is a quorum and the member has caught up. Before that, it
/// warns about insecure listeners.
/// </summary>
internal static class Readiness
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan WaitMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan WarningDelayMax = TimeSpan.FromSeconds(5);

    /// <summary>Waits until the node is ready, and logs that it is. Returns early if the node stops first.</summary>
    public static async Task LogWhenReadyAsync(
        IHostedMember member, MemberOptions settings, SecurityStatus security, ILogger logger, TimeProvider time,
        CancellationToken stopping)
    {
        try
        {
            // Delay the warning about insecure listeners, because the member knows whether auth is enabled only after
            // it has caught up.
            var ready = WaitUntilReadyAsync();
            await ready.WaitAsync(WarningDelayMax, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (security.Exposure is { } warning)
            {
                logger.InsecureListener(warning);
            }

            await ready;
            logger.Ready();
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node stopped before it became ready.
        }

        async Task WaitUntilReadyAsync()
        {
            while (!await member.TryWaitForAsync(IsPublished, WaitMax, stopping) || !await CanReadAsync())
            {
                await Task.Delay(RetryPause, time, stopping);
            }
        }

        bool IsPublished(MemberStatus status) =>
            status is { Leader: not null, IsCorrupt: false, Conflict: null } && member.CatchUp != CatchUp.EnablingAuth
            && status.Published.Find(status.Raft.Self.Value) is { } own
            && own.ClientUrls.SequenceEqual(settings.AdvertiseClientUrls);

        async Task<bool> CanReadAsync()
        {
            var read = member.ReadIndexAsync(Deadline.ForInternalRead(settings.ElectionTimeout));
            return Failures.Of(await read.AsTask().WaitAsync(stopping)) is null;
        }
    }
}
