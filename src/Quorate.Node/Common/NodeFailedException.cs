namespace Quorate.Node;

/// <summary>A fatal error: an fsync failed, data is damaged, or an invariant was violated. The process exits.</summary>
public sealed class NodeFailedException(Exception cause) : Exception(cause.Message, cause);

/// <summary>This node cannot start; the message says what is wrong, where, and what to do.</summary>
public sealed class MemberStartException(string message) : Exception(message);
