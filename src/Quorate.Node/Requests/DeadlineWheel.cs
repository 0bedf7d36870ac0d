using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// An item of a <see cref="DeadlineWheel{T}"/>. It holds its own links, so adding it does not allocate.
/// </summary>
internal abstract class Timed<T>
    where T : Timed<T>
{
    internal T? Earlier { get; set; }

    internal T? Later { get; set; }

    internal int Slot { get; set; } = -1;

    /// <summary>The tick at which it is due.</summary>
    public long DeadlineTick { get; set; }
}

/// <summary>
/// A timing wheel with constant-time add and remove. Items are visited by slot and then in insertion order, so runs are
/// deterministic.
/// </summary>
internal sealed class DeadlineWheel<T>
    where T : Timed<T>
{
    private const int Slots = 1024;
    private readonly T?[] _first = new T?[Slots];
    private readonly T?[] _last = new T?[Slots];
    private long _now;

    public int Count { get; private set; }

    public void Add(T item)
    {
        Invariant.Holds(item.Slot < 0, "the deadline of a request is scheduled twice");
        var slot = (int)(Math.Max(item.DeadlineTick, _now + 1) % Slots);
        item.Slot = slot;
        item.Earlier = _last[slot];
        item.Later = null;
        if (_last[slot] is { } last)
        {
            last.Later = item;
        }
        else
        {
            _first[slot] = item;
        }

        _last[slot] = item;
        Count++;
    }

    public void Remove(T item)
    {
        Invariant.Holds(item.Slot >= 0, "cannot cancel a request deadline that is not scheduled");
        if (item.Earlier is { } earlier)
        {
            earlier.Later = item.Later;
        }
        else
        {
            _first[item.Slot] = item.Later;
        }

        if (item.Later is { } later)
        {
            later.Earlier = item.Earlier;
        }
        else
        {
            _last[item.Slot] = item.Earlier;
        }

        item.Earlier = item.Later = null;
        item.Slot = -1;
        Count--;
    }

    /// <summary>Moves the items that are due at or before <paramref name="now"/> to <paramref name="due"/>.</summary>
    public void Advance(long now, List<T> due)
    {
        // A pause longer than one turn of the wheel still visits each slot only once.
        var from = Math.Max(_now + 1, now - Slots + 1);
        _now = Math.Max(_now, now);
        for (var tick = from; tick <= now; tick++)
        {
            for (var item = _first[tick % Slots]; item is not null;)
            {
                var next = item.Later;
                if (item.DeadlineTick <= now)
                {
                    Remove(item);
                    due.Add(item);
                }

                item = next;
            }
        }
    }

    /// <summary>Moves all items that match <paramref name="chosen"/> to <paramref name="removed"/>.</summary>
    public void RemoveWhere(Func<T, bool> chosen, List<T> removed)
    {
        for (var slot = 0; slot < Slots && Count > 0; slot++)
        {
            for (var item = _first[slot]; item is not null;)
            {
                var next = item.Later;
                if (chosen(item))
                {
                    Remove(item);
                    removed.Add(item);
                }

                item = next;
            }
        }
    }
}
