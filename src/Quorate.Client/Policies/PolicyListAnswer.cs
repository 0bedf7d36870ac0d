namespace Quorate.Client;

/// <summary>All policies of a cluster.</summary>
/// <param name="Header">The responding member and the store's revision.</param>
/// <param name="Prefixes">The policies of prefixes, in key order.</param>
/// <param name="Users">The policies of users, ordered by name.</param>
public sealed record PolicyListAnswer(
    AnswerHeader Header, IReadOnlyList<PrefixPolicyInfo> Prefixes, IReadOnlyList<UserPolicyInfo> Users)
    : Answer(Header);
