using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// A cluster configuration to propose. The node loop passes it to the Raft core, and reports the core's result to the
/// component that planned the change.
/// </summary>
/// <param name="Proposal">The id of the requested change; none for an automatic change.</param>
/// <param name="Target">The desired final configuration.</param>
/// <param name="Force">Accepts the change even if too few of the remaining voters are connected.</param>
internal readonly record struct ConfigProposal(ProposalId Proposal, ClusterConfig Target, bool Force);
