using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Quorate.Mvcc;
using Header = Quorate.Mvcc.Record;

namespace Shared;

/// <summary>Flips a bit as bad memory would: in a value, or in its header if the value is in a file.</summary>
internal sealed class MemoryRot(string key, long tailRevision) : IChangeSink
{
    private bool _hasStruck;

    /// <summary>Strikes the oldest version of a key, and closes the view.</summary>
    public static void Strike(ReadView view, string key, bool inHeader = false)
    {
        using (view)
        {
            var rot = new MemoryRot(key, inHeader ? long.MaxValue : view.Root.Segments?.TailRevision ?? 0);
            view.ReadChanges(view.CompactRevision.Value, rot, out _);
            Assert.True(rot._hasStruck, $"{key} is not there");
        }
    }

    public bool TryTake(in StoredChange change)
    {
        _hasStruck = Encoding.UTF8.GetString(change.Kv.Key) == key;
        if (_hasStruck && change.Kv.ModRevision.Value >= tailRevision)
        {
            MemoryMarshal.GetReference(change.Kv.Value) ^= 1;
        }
        else if (_hasStruck)
        {
            ref var header = ref Unsafe.Subtract(ref MemoryMarshal.GetReference(change.Kv.Key), Header.HeadBytes);
            Unsafe.As<byte, Header>(ref header).SubRevision ^= 1;
        }

        return !_hasStruck;
    }
}
