using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>Keeps gRPC load balancers away from a member that would fail their calls.</summary>
internal static class AvailabilityMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Keeps the listener informed of whether this member can serve calls, until the node stops. The first check runs
    /// before this method returns its task.
    /// </summary>
    public static async Task RunAsync(
        IHostedMember member, ClientListener listener, ILogger logger, TimeProvider time, CancellationToken stopping)
    {
        var gate = new Lock();
        Check();
        using var timer = new StatusTimer(member, time, Interval, HasChanged, Check);
        await Task.Delay(Timeout.Infinite, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Wait for a check in progress, which must not change the availability that the shutdown sets.
        gate.EnterScope().Dispose();

        bool HasChanged() => Compute(member) != listener.Availability;

        void Check()
        {
            using var scope = gate.EnterScope();
            if (stopping.IsCancellationRequested || Compute(member) is var next && next == listener.Availability)
            {
                return;
            }

            listener.SetAvailability(next);
            if (member.DiskStall == DiskStall.Lasting)
            {
                logger.DiskStalled();
            }
            else if (member is { IsCutOff: true, HasLostFiles: false })
            {
                logger.LinkStalled();
            }
            else if (next == Availability.Excluded && !member.HasLostFiles)
            {
                logger.GrpcClosed();
            }
        }
    }

    private static Availability Compute(IHostedMember member) =>
        member.DiskStall == DiskStall.Lasting || member.IsCutOff || member.HasLeft
            || (member.Raft.Leader == NodeId.None && member.Status.IsRejected) ? Availability.Excluded
        : member.CatchUp == CatchUp.Done ? Availability.Serving
        : Availability.CatchingUp;
}
