namespace Quorate.Client;

/// <summary>The result of deleting a policy.</summary>
/// <param name="Header">The responding member and the store's revision.</param>
/// <param name="Existed">Whether there was such a policy.</param>
public sealed record DeletePolicyAnswer(AnswerHeader Header, bool Existed) : Answer(Header);
