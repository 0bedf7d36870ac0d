namespace Quorate.Client;

/// <summary>A step of a downgrade was taken.</summary>
/// <param name="Header">Who has answered, and at which state.</param>
/// <param name="ClusterVersion">The version of the cluster, as in <c>3.7</c>.</param>
public sealed record DowngradeAnswer(AnswerHeader Header, string ClusterVersion) : Answer(Header);
