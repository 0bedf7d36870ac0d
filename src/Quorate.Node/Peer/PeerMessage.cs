using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A decoded Raft message and its payloads.</summary>
/// <param name="Message">The input for <see cref="RaftCore.Step"/>.</param>
/// <param name="Slices">
/// The entry records of an append, or the payloads of forwarded proposals, in order. Empty for other messages. Each is
/// a slice of the decoded frame body.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PeerMessage(Message Message, IReadOnlyList<ReadOnlyMemory<byte>> Slices);
