using System.Net;

namespace Quorate.Server;

/// <summary>
/// Limits the number of unfinished operations, such as handshakes. At the limit, it cancels the oldest one of the
/// address that has the most. Rejecting the newest instead would let stalled clients lock everyone else out.
/// </summary>
internal sealed class EvictingLimit(int max)
{
    private readonly Dictionary<IPAddress, LinkedList<Entry>> _byAddress = [];
    private readonly Lock _gate = new();
    private int _count;
    private long _added;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Adds an operation. Dispose the result before <paramref name="cancellation"/>.</summary>
    public Entry Add(IPAddress address, CancellationTokenSource cancellation)
    {
        var entry = new Entry(this, address, cancellation);
        lock (_gate)
        {
            if (_count >= max)
            {
                var oldest = _byAddress.Values
                    .MaxBy(static entries => (entries.Count, -entries.First!.Value.Number))!.First!.Value;
                Remove(oldest);
                oldest.Evict();
            }

            if (!_byAddress.TryGetValue(address, out var entries))
            {
                _byAddress[address] = entries = [];
            }

            (entry.Node, entry.Number) = (entries.AddLast(entry), _added++);
            _count++;
        }

        return entry;
    }

    private void Remove(Entry entry)
    {
        lock (_gate)
        {
            if (entry.Node?.List is { } entries)
            {
                entries.Remove(entry.Node);
                _count--;
                if (entries.Count == 0)
                {
                    _byAddress.Remove(entry.Address);
                }
            }
        }
    }

    /// <summary>One unfinished operation.</summary>
    public sealed class Entry(EvictingLimit owner, IPAddress address, CancellationTokenSource cancellation)
        : IDisposable
    {
        /// <summary>Whether the operation was cancelled in favor of a newer one.</summary>
        public bool IsEvicted { get; private set; }

        internal IPAddress Address => address;

        internal long Number { get; set; }

        internal LinkedListNode<Entry>? Node { get; set; }

        /// <inheritdoc/>
        public void Dispose() => owner.Remove(this);

        internal void Evict()
        {
            IsEvicted = true;
            _ = cancellation.CancelAsync();
        }
    }
}
