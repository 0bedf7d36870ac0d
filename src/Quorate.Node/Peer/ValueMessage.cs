using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>A request for copies of damaged values, or the response to one; see docs/format/peer.md.</summary>
/// <param name="Ids">The values.</param>
/// <param name="Copies">One for each id in a response; null in a request.</param>
internal sealed record ValueMessage(ValueId[] Ids, ValueCopy[]? Copies = null)
{
    /// <summary>The feature level that a peer must support to receive these requests.</summary>
    public const uint Level = 6;

    /// <summary>The most values in one message.</summary>
    public const int ValuesMax = 2048;

    /// <summary>The most bytes of values in one message, unless it has only one value.</summary>
    public const int BytesMax = 2 * 1024 * 1024;

    /// <summary>The limits for a peer without <see cref="PeerHello.AcceptsLargeRepairs"/>.</summary>
    public const int SmallValuesMax = 256, SmallBytesMax = 128 * 1024;
}

/// <summary>A member's copy of one value. The bytes are empty unless it is intact.</summary>
internal readonly record struct ValueCopy(CopyStatus Status, byte[] Bytes);

/// <summary>Whether a member has a value. The numbers are part of the peer protocol.</summary>
internal enum CopyStatus : byte
{
    /// <summary>
    /// The member has not applied the requested value's revision, or its store is temporarily unavailable.
    /// </summary>
    Unknown = 0,
    Intact = 1,
    Damaged = 2,
    Compacted = 3,
}
