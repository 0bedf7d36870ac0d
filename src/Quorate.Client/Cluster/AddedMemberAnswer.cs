namespace Quorate.Client;

/// <summary>A member was added.</summary>
/// <param name="Header">Who has answered; without a revision.</param>
/// <param name="Member">The new member.</param>
/// <param name="Members">All members, the new one among them.</param>
public sealed record AddedMemberAnswer(AnswerHeader Header, ClusterMember Member, IReadOnlyList<ClusterMember> Members)
    : Answer(Header);
