using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Decides from a leader's observations whether one follower is stalled; see docs/raft/stalls.md.</summary>
/// <param name="silenceTicks">How long a connection may carry no data before its receiver closes it.</param>
internal sealed class FollowerProgress(int silenceTicks)
{
    // One failure is repaired by reconnecting. A slow link causes none, because its data keeps arriving.
    private const int FailuresMin = 2;

    // Data from the follower is not sent again, so only its clients' retries can show that the fault is still there.
    private const int RememberedSilences = 5;

    private readonly LagTimer _lag = new(StallDetector.PatienceTicks(silenceTicks));
    private LinkFailures _failuresSeen;
    private int _lost, _timeouts;
    private LogIndex _match;
    private long _movedAt, _timedOutAt;

    /// <summary>Starts over, because the follower has not responded or this member has just become leader.</summary>
    public void Reset(LinkFailures failures, long now)
    {
        _failuresSeen = failures;
        _lost = 0;
        _timeouts = 0;
        _movedAt = now;
        _lag.Reset(now);
    }

    /// <summary>Returns why the follower is stalled, or null.</summary>
    public StallCause? Update(in FollowerStatus follower, RaftStatus leader, LinkFailures failures, long now)
    {
        // Lost counts the closed connections that carried our data, and TimedOut those on which the follower's data
        // stopped arriving. Lost ones count only while the follower is behind and makes no progress.
        _lost += failures.Lost - _failuresSeen.Lost;
        if (follower.Match > _match || follower.Match >= leader.Last.Index)
        {
            _lost = 0;
            _match = follower.Match;
            _movedAt = now;
        }

        if (now - _timedOutAt >= RememberedSilences * silenceTicks)
        {
            _timeouts = 0;
        }

        if (failures.TimedOut > _failuresSeen.TimedOut)
        {
            _timeouts++;
            _timedOutAt = now;
        }

        _failuresSeen = failures;
        var isBehind = _lag.Update(follower.Match, leader.Commit, now);
        var waitedTicks = now - _movedAt;

        // The link is at fault if its connections keep failing and the follower has stored nothing new for a while.
        if (_lost >= FailuresMin && waitedTicks >= silenceTicks)
        {
            return StallCause.Link;
        }

        var keepsTimingOut = _timeouts >= FailuresMin;
        if (keepsTimingOut && waitedTicks >= 2 * silenceTicks)
        {
            return StallCause.Link;
        }

        // A learner may lag, because no quorum depends on it.
        if (isBehind && !follower.IsLearner)
        {
            return StallCause.Behind;
        }

        // Replication works, so the timeouts affect only what the follower sends: its forwarded requests.
        return keepsTimingOut ? StallCause.Forwarding : null;
    }
}
