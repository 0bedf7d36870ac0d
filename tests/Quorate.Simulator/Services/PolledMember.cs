using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>Wraps the real host. Waiting for a status change polls in virtual time instead of using threads.</summary>
internal sealed class PolledMember(IHostedMember host, TimeProvider time) : IHostedMember
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    uint IHostedMember.FeatureLevel => host.FeatureLevel;

    bool IHostedMember.IsAboutToStamp => host.IsAboutToStamp;

    public MemberStatus Status => host.Status;

    public RaftStatus Raft => host.Raft;

    public NodeMetrics Metrics => host.Metrics;

    public AuthTable Auth => host.Auth;

    public long ClusterTimeMs => host.ClusterTimeMs;

    public PolicyTable Policies => host.Policies;

    public SpaceMonitor? Space => host.Space;

    public CatchUp CatchUp => host.CatchUp;

    public bool HasLeft => host.HasLeft;

    public DiskStall DiskStall => host.DiskStall;

    public int? ReplayPercent => host.ReplayPercent;

    public ConflictBook Conflicts => host.Conflicts;

    public WatchHub Watches => host.Watches;

    public CancellationToken Ended => host.Ended;

    public async Task<bool> WaitForAsync(
        Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (; !holds(Status); timeout -= Tick)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (timeout <= TimeSpan.Zero)
            {
                return false;
            }

            await Task.Delay(Tick, time, CancellationToken.None);
        }

        return true;
    }

    public Task<bool> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        WaitForAsync(static status => status.Raft.Leader != NodeId.None, timeout, cancellationToken);

    public MemberFigures? FindFigures() => host.FindFigures();

    public ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        host.ProposeAsync(encodedCommand, timeout);

    public ValueTask<ProposeOutcome> ProposeDeferredAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        host.ProposeDeferredAsync(encodedCommand, timeout);

    public ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout) => host.ReadIndexAsync(timeout);

    public ReadView OpenView() => host.OpenView();

    public Task<CommittedEntry[]?> ReadTailAsync(LogIndex after, LogIndex upTo) => host.ReadTailAsync(after, upTo);

    public long SecondsLeft(in Lease lease) => host.SecondsLeft(lease);

    public Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout) =>
        host.ChangeAsync(change, force, timeout);

    public Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout) =>
        host.TransferLeadershipAsync(target, timeout);

    public Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout) => host.ForceElectionAsync(timeout);

    public Task<ChangeOutcome> BecomeClusterOfOneAsync(string name, IReadOnlyList<string> peerUrls) =>
        host.BecomeClusterOfOneAsync(name, peerUrls);

    public Task<ChangeOutcome> BecomeUnconfiguredAsync() => host.BecomeUnconfiguredAsync();
}
