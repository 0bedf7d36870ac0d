using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.TestKit;

/// <summary>Simulates faulty RAM by flipping a bit in the value or the header of a stored key version.</summary>
public sealed class MemoryRot(string key, bool inHeader) : IChangeSink
{
    // In a stored record, the header's sub-revision field starts this many bytes before the key.
    private const int SubRevisionDistance = 16;

    private bool _hasStruck;

    /// <summary>Corrupts the oldest version of a key, and closes the view.</summary>
    /// <param name="view">A read view of the store to corrupt.</param>
    /// <param name="key">The key to corrupt, which must exist.</param>
    /// <param name="inHeader">
    /// True to corrupt the record's header. If false, the value is corrupted instead, provided that it is in memory.
    /// </param>
    public static void Strike(ReadView view, string key, bool inHeader = false)
    {
        using (view)
        {
            var (before, rot) = (ValueOf(view, key), new MemoryRot(key, inHeader));
            view.ReadChanges(view.CompactRevision.Value, rot, out _);
            Assert.True(rot._hasStruck, $"{key} is not there");

            // An unchanged value means that it is stored in a segment file, and the bit was flipped only in a temporary
            // copy. Corrupt the record's header instead.
            if (!inHeader && view.Stats.Segments > 0 && ValueOf(view, key) == before)
            {
                Strike(view, key, inHeader: true);
            }
        }
    }

    public bool TryTake(in StoredChange change)
    {
        _hasStruck = Encoding.UTF8.GetString(change.Kv.Key) == key;
        if (_hasStruck && inHeader)
        {
            Unsafe.Subtract(ref MemoryMarshal.GetReference(change.Kv.Key), SubRevisionDistance) ^= 1;
        }
        else if (_hasStruck)
        {
            MemoryMarshal.GetReference(change.Kv.Value) ^= 1;
        }

        return !_hasStruck;
    }

    private static string ValueOf(ReadView view, string key) =>
        view.TryGet(Encoding.UTF8.GetBytes(key), out var kv) ? Convert.ToHexString(kv.Value.Span) : "";
}
