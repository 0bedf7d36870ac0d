using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks that the service layer allows only the requests that the auth model allows. A write must be authorized at its
/// own log index. A read must be authorized and correct in some state that the serving member has reached.
/// That state must include:
/// - every entry that the cluster applied before the member joined;
/// - every change to users that the member has ever applied;
/// - for a linearizable read, every entry applied anywhere before the read began.
/// </summary>
internal sealed class AccessChecker
{
    private readonly AuthChecker _model;
    private readonly Dictionary<(NodeId, UInt128), ulong> _floors = [];
    private readonly Dictionary<int, (NodeId, UInt128)> _identities = [];
    private readonly Dictionary<string, Login> _writers = [];
    private readonly Dictionary<string, long> _revisions = [];
    private ulong _appliedAnywhere;

    public AccessChecker(AuthChecker model)
    {
        _model = model;
        model.PutApplied = (key, value, state) =>
        {
            Require(state.Allows(_writers[value], key), $"{_writers[value]} wrote {key} at {model.History.Count}");

            // An empty store has revision 1, and only puts advance it.
            Require(_revisions.TryAdd(value, _revisions.Count + 2), $"the put of {value} was applied twice");
        };
    }

    /// <summary>Called when a member starts or restarts.</summary>
    public void OnStarted(SimNode node, Member member)
    {
        // Record the lowest log index at which a new member may serve reads: the highest index applied anywhere so far.
        // A sole voter has no such minimum.
        var identity = _identities[node.Number] = (member.Self, member.Status().DirectoryId);
        _floors.TryAdd(identity, member.Raft.Config.Voters.Length == 1 ? 0 : Math.Max(1, _appliedAnywhere));
    }

    /// <summary>Called when a member has applied the log up to an index.</summary>
    public void OnApplied(SimNode node, ulong index)
    {
        var identity = _identities[node.Number];
        _floors[identity] = Math.Max(_floors[identity], _model.History[(int)index].ChangedAt);
        _appliedAnywhere = Math.Max(_appliedAnywhere, index);
    }

    /// <summary>A unique value that identifies the sender of a put.</summary>
    public string NewValue(Login login)
    {
        var value = $"v{_writers.Count}";
        _writers.Add(value, login);
        return value;
    }

    /// <summary>Checks that the response to a put, or to a resent copy, has the revision that it created.</summary>
    public void CheckPut(string value, long revision) => Require(
        _revisions.GetValueOrDefault(value) == revision, $"the put of {value} did not create revision {revision}");

    /// <summary>
    /// The log index that a read must reflect at least, if it starts now. Returns <c>ulong.MaxValue</c> for a removed
    /// member, which must serve no reads.
    /// </summary>
    public ulong FloorOf(SimServer server, bool isLinearizable) => server.Host.Member.NodeState == NodeState.Removed
        ? ulong.MaxValue
        : Math.Max(_floors[_identities[server.Node.Number]], isLinearizable ? _appliedAnywhere : 0);

    /// <summary>
    /// Checks a read that the member served. At some log index from <c>floor</c> to the member's applied index, the
    /// model's state must justify the read, as decided by <c>explains</c>.
    /// </summary>
    public void CheckRead(SimServer server, ulong floor, Func<AuthState, bool> explains, string what)
    {
        var index = floor;
        while (index <= server.Applied && !explains(_model.History[(int)index]))
        {
            index++;
        }

        Require(
            index <= server.Applied,
            $"n{server.Node.Number + 1} served {what}, which no index from {floor} to {server.Applied} explains");
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new CheckerException("Access", otherwise);
        }
    }
}
