namespace Quorate.Client;

/// <summary>
/// The locks that a client holds or waits for. Each is a <c>Hold</c>, indexed by its key in the lock's queue. Holds
/// with the same lock name and lease share a key.
/// </summary>
internal sealed class HoldTable
{
    private readonly Dictionary<Bytes, Hold[]> _byKey = [];
    private bool _isClosed;

    /// <summary>
    /// Guards the table. It also keeps a <see cref="Hold"/> from being added while another one with the same key is
    /// starting its release.
    /// </summary>
    public Lock Gate { get; } = new();

    /// <summary>Registers a held or awaited lock, and returns those already registered with the same key.</summary>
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

    /// <summary>
    /// Returns the held or awaited locks that use this key. The caller must have locked <see cref="Gate"/>.
    /// </summary>
    public Hold[] Find(Bytes key) => _byKey.GetValueOrDefault(key, []);

    /// <summary>Removes a hold, if it is in the table.</summary>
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

    /// <summary>Closes the table to new locks, and returns the locks that are held or awaited.</summary>
    public Hold[] Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            return [.. _byKey.Values.SelectMany(static holds => holds)];
        }
    }
}
