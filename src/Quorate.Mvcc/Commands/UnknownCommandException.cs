namespace Quorate.Mvcc;

/// <summary>
/// A command has a version or kind that this node does not know. Other members may have applied it, and this node
/// cannot reach the same state, so it must stop.
/// </summary>
public sealed class UnknownCommandException(string message) : Exception(message)
{
    internal static UnknownCommandException Version(byte version) =>
        new($"The command has version {version}; this node supports only version {CommandFormat.Version}.");

    internal static UnknownCommandException HeadFlags(byte flags) =>
        new($"The command header has flags {flags}; this node supports only {CommandFormat.HeadFlags}.");

    internal static UnknownCommandException Level(uint level, uint known) =>
        new($"The cluster is moving to feature level {level}, but this node supports only level {known}. Upgrade it.");

    internal static UnknownCommandException Kind(byte kind) =>
        new($"The command has kind {kind}, which this version does not support.");

    internal static UnknownCommandException Operation(byte kind) =>
        new($"The transaction has an operation of kind {kind}, which this version does not support.");
}
