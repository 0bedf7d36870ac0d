namespace Quorate.Mvcc;

/// <summary>
/// Adds to a counter without reading it. A counter is 8 bytes, big-endian, and wraps around; an absent key counts as 0.
/// </summary>
/// <param name="Key">The counter.</param>
/// <param name="Delta">What to add.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Adjustment(ReadOnlyMemory<byte> Key, long Delta);
