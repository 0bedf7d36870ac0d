namespace Quorate.Node;

/// <summary>The result of probing an address.</summary>
/// <param name="Found">The node's Hello; null if there was no valid response.</param>
/// <param name="IsOtherProtocol">Whether a node responded that supports none of our protocol versions.</param>
/// <param name="Why">Why the probe failed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct InquiryResult(PeerHello? Found, bool IsOtherProtocol, string Why);
