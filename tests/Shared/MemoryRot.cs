using System.Runtime.InteropServices;
using System.Text;
using Quorate.Mvcc;

namespace Shared;

/// <summary>Flips a bit of a value where it lies in the store, as bad memory would.</summary>
internal sealed class MemoryRot(string key) : IChangeSink
{
    private bool _hasStruck;

    /// <summary>Strikes the oldest version of a key, and closes the view.</summary>
    public static void Strike(ReadView view, string key)
    {
        using (view)
        {
            var rot = new MemoryRot(key);
            view.ReadChanges(view.CompactRevision.Value, rot, out _);
            Assert.True(rot._hasStruck, $"{key} is not there");
        }
    }

    public bool TryTake(in StoredChange change)
    {
        if (Encoding.UTF8.GetString(change.Kv.Key) == key)
        {
            MemoryMarshal.GetReference(change.Kv.Value) ^= 1;
            _hasStruck = true;
        }

        return !_hasStruck;
    }
}
