namespace Quorate.Raft;

/// <summary>
/// Computes the steps from one configuration to the next (thesis 4.3). It has no state; the leader checks the progress
/// of its peers separately.
/// </summary>
internal static class ConfigChanger
{
    /// <summary>Returns why a change is invalid regardless of the members' progress, or null if it is valid.</summary>
    public static ConfigRefusal? Validate(ClusterConfig current, ClusterConfig target)
    {
        if (target.IsJoint)
        {
            throw new ArgumentException("The target of a change must not be a joint configuration.", nameof(target));
        }

        if (current.IsJoint)
        {
            return ConfigRefusal.ChangeUnderWay;
        }

        if (target.Voters.IsEmpty)
        {
            return ConfigRefusal.LastVoter;
        }

        foreach (var voter in target.Voters)
        {
            // A new member must join as a learner. Its log is empty, so as a voter it could leave the cluster without a
            // quorum until it catches up.
            if (!current.Contains(voter))
            {
                return ConfigRefusal.NotALearner;
            }
        }

        foreach (var learner in target.Learners)
        {
            // Demoting a voter to a learner is not supported.
            if (current.IsVoter(learner))
            {
                return ConfigRefusal.StillAVoter;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the configuration that starts a change: a joint one if the voters change, otherwise the target.
    /// </summary>
    public static ClusterConfig Enter(ClusterConfig current, ClusterConfig target) =>
        current.Voters.SequenceEqual(target.Voters)
            ? target
            : new ClusterConfig(
                target.Voters.ToArray(), current.Voters.ToArray(), target.Learners.ToArray(), target.Attachment);

    /// <summary>Returns the final configuration that follows a joint configuration.</summary>
    public static ClusterConfig Leave(ClusterConfig joint) =>
        new(joint.Voters.ToArray(), learners: joint.Learners.ToArray(), attachment: joint.Attachment);
}
