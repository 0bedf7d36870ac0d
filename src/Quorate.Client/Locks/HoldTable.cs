namespace Quorate.Client;

/// <summary>A client's places in lock queues, by key. Places with the same name and lease have the same key.</summary>
internal sealed class HoldTable
{
    private readonly Dictionary<Bytes, Hold[]> _byKey = [];
    private bool _isClosed;

    /// <summary>Guards the table, and orders the start of a release against new places with the same key.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Adds a place, and returns the others that have its key.</summary>
    public Hold[] Add(Hold hold)
    {
        lock (Gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(QuorateClient));
            var others = Find(hold.Key);
            _byKey[hold.Key] = [.. others, hold];
            return others;
        }
    }

    /// <summary>Returns the places that have a key. The caller holds <see cref="Gate"/>.</summary>
    public Hold[] Find(Bytes key) => _byKey.GetValueOrDefault(key, []);

    /// <summary>Removes a place, if it is in the table.</summary>
    public void Remove(Hold hold)
    {
        lock (Gate)
        {
            if (_byKey.Remove(hold.Key, out var all) && Array.FindAll(all, other => other != hold) is [_, ..] rest)
            {
                _byKey[hold.Key] = rest;
            }
        }
    }

    /// <summary>Rejects new holds from now on, and returns the existing ones.</summary>
    public Hold[] Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            return [.. _byKey.Values.SelectMany(static holds => holds)];
        }
    }
}
