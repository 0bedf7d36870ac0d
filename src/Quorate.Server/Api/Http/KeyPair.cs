namespace Quorate.Server.Api.Http;

/// <summary>A key and the value to write to it.</summary>
/// <param name="Key">The key; never empty.</param>
/// <param name="Value">The value.</param>
internal readonly record struct KeyPair(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
