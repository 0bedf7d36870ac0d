using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>Keeps gRPC load balancers away from a member that would fail their calls.</summary>
internal static class AvailabilityMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CatchUpInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Keeps the listener informed of whether this member can serve calls, until the node stops. The first check runs
    /// before this method returns its task.
    /// </summary>
    public static async Task RunAsync(
        IHostedMember member, ClientListener listener, ILogger logger, TimeProvider time, CancellationToken stopping)
    {
        var current = listener.Availability;
        while (!stopping.IsCancellationRequested)
        {
            var isStalled = member.DiskStall == DiskStall.Lasting;
            if ((isStalled ? Availability.Excluded : Compute(member)) is var next && next != current)
            {
                listener.SetAvailability(current = next);
                if (isStalled)
                {
                    logger.DiskStalled();
                }
                else if (next == Availability.Excluded)
                {
                    logger.GrpcClosed();
                }
            }

            await Task.Delay(current == Availability.CatchingUp ? CatchUpInterval : Interval, time, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Availability Compute(IHostedMember member) =>
        member.HasLeft || (member.Raft.Leader == NodeId.None && member.Status.IsRejected) ? Availability.Excluded
        : member.CatchUp == CatchUp.Done ? Availability.Serving
        : Availability.CatchingUp;
}
