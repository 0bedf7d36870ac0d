using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client;

/// <summary>An immutable copy of all keys under a prefix at one revision, indexed and ordered by full key.</summary>
public sealed class PrefixSnapshot : IReadOnlyDictionary<Bytes, KeyValue>
{
    internal PrefixSnapshot(ImmutableSortedDictionary<Bytes, KeyValue> items, long revision) =>
        (Items, Revision) = (items, revision);

    /// <summary>Gets the revision at which the cluster had exactly these keys under the prefix.</summary>
    public long Revision { get; }

    /// <inheritdoc/>
    public int Count => Items.Count;

    /// <inheritdoc/>
    public IEnumerable<Bytes> Keys => Items.Keys;

    /// <inheritdoc/>
    public IEnumerable<KeyValue> Values => Items.Values;

    internal ImmutableSortedDictionary<Bytes, KeyValue> Items { get; }

    /// <summary>
    /// How often the view has read changes that its watch did not deliver, as after an outage or a restore. Between two
    /// snapshots with the same count, every change was watched.
    /// </summary>
    internal long Gaps { get; init; }

    /// <inheritdoc/>
    public KeyValue this[Bytes key] => Items[key];

    /// <summary>Gets a value as UTF-8, or <see langword="null"/> if the key does not exist.</summary>
    public string? GetString(Bytes key) => Items.TryGetValue(key, out var found) ? found.Value.ToString() : null;

    /// <inheritdoc/>
    public bool ContainsKey(Bytes key) => Items.ContainsKey(key);

    /// <inheritdoc/>
    public bool TryGetValue(Bytes key, [MaybeNullWhen(false)] out KeyValue value) => Items.TryGetValue(key, out value);

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<Bytes, KeyValue>> GetEnumerator() => Items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>
    /// Returns the snapshot with a watch response applied. A response without events only advances the revision.
    /// </summary>
    internal PrefixSnapshot Apply(WatchUpdate update)
    {
        if (update.Events.Count == 0)
        {
            return new(Items, update.Revision) { Gaps = Gaps };
        }

        var items = Items.ToBuilder();
        foreach (var change in update.Events)
        {
            if (change.Kind == WatchEventKind.Put)
            {
                items[change.Key] = change.KeyValue;
            }
            else
            {
                items.Remove(change.Key);
            }
        }

        return new(items.ToImmutable(), update.Revision) { Gaps = Gaps };
    }
}
