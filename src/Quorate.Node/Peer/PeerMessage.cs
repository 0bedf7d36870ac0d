using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A decoded Raft message and its payloads.</summary>
/// <param name="Message">The input for <see cref="RaftCore.Step"/>.</param>
/// <param name="Slices">For an append the entry records, for a forward the payloads, one for each entry or proposal
/// and in their order; else empty. They are parts of the body that was decoded.</param>
public readonly record struct PeerMessage(Message Message, IReadOnlyList<ReadOnlyMemory<byte>> Slices);
