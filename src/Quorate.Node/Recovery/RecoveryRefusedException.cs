namespace Quorate.Node;

/// <summary>Recovery from these directories was rejected. The message says why, and what to do.</summary>
public sealed class RecoveryRefusedException(string message) : Exception(message);
