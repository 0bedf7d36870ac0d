using System.Numerics;
using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// A rolling hash of all changes applied to the state machine. It detects corruption, but is not cryptographic. Adding
/// the same data to two different hashes never makes them equal. So once two members' hashes differ, they keep
/// differing while both apply the same changes.
/// </summary>
internal struct StateHash(ulong value)
{
    // Members compare their hashes, so these numbers must be the same in every release.
    private const ulong Multiplier = 0x9E3779B97F4A7C15;
    private const int RotationBits = 29;

    public ulong Value { get; private set; } = value;

    public void Add(ulong number) => Value = (BitOperations.RotateLeft(Value, RotationBits) ^ number) * Multiplier;

    public void Add(long number) => Add((ulong)number);

    /// <summary>Words are read as little endian, like every system that Quorate runs on.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        Add((ulong)bytes.Length);
        var hash = Value;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
        {
            hash = (BitOperations.RotateLeft(hash, RotationBits) ^ word) * Multiplier;
        }

        Value = hash;
        bytes = bytes[(words.Length * sizeof(ulong))..];
        ulong rest = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            rest |= (ulong)bytes[i] << (8 * i);
        }

        Add(rest);
    }

    public unsafe void Add(Record* record, ReadOnlySpan<byte> value)
    {
        Add(record->ModRevision);
        Add(((ulong)record->SubRevision << 1) | (record->IsTombstone ? 1UL : 0));
        var lifetime = record->Lifetime;
        Add(lifetime.CreateRevision);
        Add(lifetime.Version);
        Add(lifetime.Lease);
        Add(Record.Key(record));
        Add(value);
    }
}
