namespace Quorate.Simulator;

/// <summary>
/// The abstract Raft model's only membership change: the voters go from {1, 2, 3} to {3}. The old majority {1, 2} does
/// not overlap the new one, so the change needs joint consensus. Each node uses the latest configuration in its log.
/// </summary>
internal static class AbstractConfig
{
    private const int New = 3;

    /// <summary>
    /// Whether this node is the only voter left after the membership change, and so is not interchangeable with the
    /// other nodes.
    /// </summary>
    public static bool IsSpecial(AbstractBounds bounds, int id) => bounds.Change != AbstractChange.None && id == New;

    /// <summary>
    /// Whether a leader may append the next configuration. It must first have committed every earlier configuration,
    /// and at least one entry from its own term.
    /// </summary>
    public static bool MayChange(AbstractBounds bounds, in AbstractNode node)
    {
        var steps = bounds.Change switch
        {
            AbstractChange.Joint => 2,
            AbstractChange.AtOnce => 1,
            _ => 0,
        };
        return Changes(node.Log) < steps && Changes(node.Log) == Changes(node.Log.Prefix(node.Commit))
            && node.Commit > 0 && node.Log.TermAt(node.Commit) == node.Term;
    }

    /// <summary>
    /// Whether the entry is from the leader's term and a quorum of the latest configuration holds it (thesis 3.6.2).
    /// </summary>
    public static bool MayCommit(AbstractBounds bounds, in AbstractNode leader, int index, int holders) =>
        leader.Log.TermAt(index) == leader.Term && IsQuorum(bounds, leader.Log, holders);

    /// <summary>Whether a bit set of nodes is a quorum of the log's latest configuration.</summary>
    public static bool IsQuorum(AbstractBounds bounds, AbstractLog log, int nodes)
    {
        var changes = Changes(log);
        var isJoint = bounds.Change == AbstractChange.Joint && changes == 1;
        return ((changes > 0 && !isJoint) || IsOldQuorum(nodes)) && (changes == 0 || IsNewQuorum(nodes));
    }

    /// <summary>
    /// Whether the nodes in the bit set <c>holders</c>, which store the committed entries, form a quorum. During a
    /// membership change, a quorum of the new voters is enough, because they may have committed the last entries
    /// without the old voters.
    /// </summary>
    public static bool IsKept(AbstractBounds bounds, AbstractLog committed, int holders) =>
        IsQuorum(bounds, committed, holders) || (Changes(committed) > 0 && IsNewQuorum(holders));

    private static int Changes(AbstractLog log) => int.PopCount(log.Bits >> 5);

    private static bool IsOldQuorum(int nodes) => AbstractRules.IsQuorum(int.PopCount(nodes), AbstractState.Voters);

    private static bool IsNewQuorum(int nodes) => (nodes & (1 << New)) != 0;
}
