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
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            var next = Compute(member);
            if (next != listener.Availability)
            {
                listener.SetAvailability(next);
                LogCause(member, next, logger);
            }
        }
    }

    private static Availability Compute(IHostedMember member)
    {
        var isStalled = member.DiskStall == DiskStall.Lasting || member.IsCutOff;
        if (isStalled || member.HasLeft || IsRejectedByPeers(member))
        {
            return Availability.Excluded;
        }

        return member.CatchUp == CatchUp.Done ? Availability.Serving : Availability.CatchingUp;
    }

    private static bool IsRejectedByPeers(IHostedMember member) =>
        member.Raft.Leader == NodeId.None && member.Status.IsRejected;

    private static void LogCause(IHostedMember member, Availability availability, ILogger logger)
    {
        if (member.DiskStall == DiskStall.Lasting)
        {
            logger.DiskStalled();
            return;
        }

        // The member reports lost files itself.
        if (member.HasLostFiles)
        {
            return;
        }

        if (member.IsCutOff)
        {
            logger.LinkStalled();
        }
        else if (availability == Availability.Excluded)
        {
            logger.GrpcClosed();
        }
    }
}
