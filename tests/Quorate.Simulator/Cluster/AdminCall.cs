using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// A membership change request. It checks the reported outcome against what the cluster actually committed.
/// </summary>
internal sealed class AdminCall(SimCluster cluster, MemberChange change) : IChangeWaiter
{
    private readonly AskedChange _asked = cluster.Checker.Changes.Asked(change);
    private bool _isGivenUp;

    public MemberChange Change => change;

    public bool IsCompleted { get; private set; }

    public bool IsDone => _asked.Outcome is { IsDone: true };

    public void Completed(in ChangeOutcome outcome)
    {
        cluster.Trace($"{change}: {outcome}");
        if (IsCompleted && !_isGivenUp)
        {
            throw new CheckerException("Outcomes", $"a waiter was told twice: {change}");
        }

        IsCompleted = true;
        _asked.Outcome = outcome;
        if (outcome.Kind == OutcomeKind.NotDone)
        {
            cluster.Checker.Changes.Judge();
        }
        else if (outcome.IsDone)
        {
            JudgeDone(outcome.Member);
        }
    }

    /// <summary>
    /// Stops waiting for the outcome of the membership change, because the node that received the request may have
    /// crashed.
    /// </summary>
    public void GiveUp()
    {
        _isGivenUp = !IsCompleted;
        IsCompleted = true;
    }

    private void JudgeDone(NodeId member)
    {
        var committed = cluster.Checker.CommittedConfig;
        var isSo = change switch
        {
            MemberChange.Remove remove =>
                committed.IsJoint || Roster.Of(committed).Find(remove.Member) is null,

            // A successful update is valid if the member had the requested URLs at any time since the request. They
            // need not be its current URLs, because a deposed leader may respond from a stale configuration.
            MemberChange.Update update => cluster.Checker.Changes.WasAt(_asked, update.Member, update.PeerUrls),
            _ => cluster.Checker.WasMember(member),
        };
        if (!isSo)
        {
            throw new CheckerException("Membership", $"{change} was told done for {member}; committed is {committed}");
        }
    }
}

/// <summary>A leadership transfer request.</summary>
internal sealed class TransferCall(SimNode asked)
{
    private readonly SimProcess _life = asked.Process!;
    private bool _isTold;

    public void TransferCompleted(TransferRefusal? refused)
    {
        if (_isTold)
        {
            throw new CheckerException("Outcomes", $"node {asked.Number} told twice what became of a transfer");
        }

        _isTold = true;
        if (refused is null && _life.IsAlive && asked.Member!.Core.Role.Role == RaftRole.Leader)
        {
            throw new CheckerException("Outcomes", $"node {asked.Number} leads, and said that it had handed over");
        }
    }
}
