namespace Quorate.Raft;

/// <summary>The result of proposing a configuration.</summary>
/// <param name="Refused">The reason for a rejection; null if it was accepted.</param>
/// <param name="Entry">
/// The log entry of an accepted configuration. It takes effect immediately and is committed later.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ConfigOutcome(ConfigRefusal? Refused, EntryId Entry);
