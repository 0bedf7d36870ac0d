namespace Quorate.Storage;

/// <summary>An entry of a <see cref="BoltBucket"/>.</summary>
/// <param name="Key">The key; never empty.</param>
/// <param name="Value">The value.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BoltEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
