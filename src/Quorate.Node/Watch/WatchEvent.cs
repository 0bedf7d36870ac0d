using System.Runtime.CompilerServices;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>One change of one key. Watchers that are served together share the instance.</summary>
public sealed class WatchEvent
{
    private const int FixedBytes = 128;

    private object? _encoded;
    private object? _encodedWithBefore;

    // The key versions whose values must still be read from disk: _cold for Kv, and _coldBefore for Before. Each
    // becomes null after its property has been set.
    private volatile StrongBox<PinnedVersion>? _cold;
    private volatile StrongBox<PinnedVersion>? _coldBefore;

    /// <summary>
    /// Creates an event from the reader's current change. Values that need a disk read are left for <c>LoadFor</c>.
    /// </summary>
    internal WatchEvent(ChangeReader change, bool withBefore)
    {
        var version = change.Version;
        var copy = change.TryCopyVersion();
        IsDelete = change.IsDelete;
        Revision = change.Revision;
        Kv = copy.GetValueOrDefault();
        _cold = copy is null ? new StrongBox<PinnedVersion>(version) : null;
        SizeWithoutBefore = FixedBytes + version.Bytes;
        Size = SizeWithoutBefore;
        if (withBefore && change.PreviousVersion is { } before)
        {
            Before = before.TryCopy();
            _coldBefore = Before is null ? new(before) : null;
            Size += before.Bytes;
        }
    }

    /// <summary>Whether the key was deleted.</summary>
    public bool IsDelete { get; }

    /// <summary>The version that was written. For a delete, only the key and the revision.</summary>
    public KeyValue Kv { get; private set; }

    /// <summary>The previous version; null if there was none, it is compacted, or no watcher wants it.</summary>
    public KeyValue? Before { get => _coldBefore is null ? field : null; private set; }

    /// <summary>Roughly how much memory the event takes; at least its size in a gRPC response.</summary>
    internal long Size { get; }

    /// <summary>The revision of the change.</summary>
    internal long Revision { get; }

    private long SizeWithoutBefore { get; }

    /// <summary>Returns the encoded event. It is encoded for the first watcher, and shared with the others.</summary>
    /// <param name="withBefore">Whether to include the previous version.</param>
    /// <param name="encode">Encodes the event. Every caller must pass the same function.</param>
    public byte[] EncodeOnce(bool withBefore, Func<WatchEvent, bool, byte[]> encode) =>
        EncodeOnce<byte[]>(withBefore, encode);

    /// <inheritdoc cref="EncodeOnce(bool, Func{WatchEvent, bool, byte[]})"/>
    internal T EncodeOnce<T>(bool withBefore, Func<WatchEvent, bool, T> encode)
        where T : class
    {
        ref var slot = ref withBefore ? ref _encodedWithBefore : ref _encoded;
        if (slot is not T encoded)
        {
            slot = encoded = encode(this, withBefore);
        }

        return encoded;
    }

    /// <summary>The event's size, counting the previous version only if this watcher requested it.</summary>
    internal long SizeFor(Watcher watcher) => watcher.Query.WithBefore ? Size : SizeWithoutBefore;

    /// <summary>Whether the watcher needs a value that <see cref="LoadFor"/> must first read from disk.</summary>
    internal bool NeedsDiskReadFor(Watcher watcher) =>
        _cold is not null || (_coldBefore is not null && watcher.Query.WithBefore);

    /// <summary>
    /// Reads the values that a watcher needs from disk. Any thread may call this while the event's read view is open.
    /// </summary>
    internal void LoadFor(Watcher watcher)
    {
        // Watchers share this event, so another thread may load a value while this one waits for its lock.
        if (_cold is { } cold)
        {
            lock (cold)
            {
                if (_cold is not null)
                {
                    Kv = cold.Value.Copy();
                    _cold = null;
                }
            }
        }

        if (watcher.Query.WithBefore && _coldBefore is { } before)
        {
            lock (before)
            {
                if (_coldBefore is not null)
                {
                    Before = before.Value.Copy();
                    _coldBefore = null;
                }
            }
        }
    }
}
