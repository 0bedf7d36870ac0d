using System.Numerics;

namespace Quorate.Raft;

/// <summary>
/// The log as Raft sees it: the header of every entry, and the configurations by index. The bytes stay with the node.
/// </summary>
/// <remarks>
/// Invariants: headers are consecutive after <see cref="Before"/>; terms never decrease; there is always at least one
/// configuration, and the last is in effect (thesis 4.1). Durability is tracked by <see cref="WritesInFlight"/>.
/// </remarks>
internal sealed class RaftLog
{
    private const int CapacityMin = 64;

    // The ring is halved only when it is less than an eighth full, so that it does not have to grow again soon.
    private const int SparseDivisor = 8;

    private readonly List<ConfigEntry> _configs = [];
    private Slot[] _slots;
    private int _head;
    private int _count;
    private long _bytesBefore;

    public RaftLog(EntryId before, ConfigEntry config, int capacity = 0)
    {
        _slots = new Slot[BitOperations.RoundUpToPowerOf2((uint)Math.Max(CapacityMin, capacity))];
        Before = before;
        _configs.Add(config);
    }

    /// <summary>The entry before the first one: the end of what was trimmed or replaced by a snapshot.</summary>
    public EntryId Before { get; private set; }

    public LogIndex First => Before.Index.Next;

    public EntryId Last => _count == 0 ? Before : At(_count - 1).Header.Id;

    public LogIndex LastIndex => Before.Index + _count;

    /// <summary>The current configuration, committed or not.</summary>
    public ClusterConfig Config => _configs[^1].Config;

    public IReadOnlyList<ConfigEntry> Configs => _configs;

    public bool Holds(LogIndex index) => index > Before.Index && index <= LastIndex;

    /// <summary>Gets the term of an entry in the log, or of the entry just before the first one.</summary>
    public bool TryTermAt(LogIndex index, out Term term)
    {
        if (index == Before.Index)
        {
            term = Before.Term;
            return true;
        }

        var holds = Holds(index);
        term = holds ? SlotOf(index).Header.Id.Term : Term.Zero;
        return holds;
    }

    public bool Matches(EntryId id) => TryTermAt(id.Index, out var term) && term == id.Term;

    public EntryHeader HeaderAt(LogIndex index)
    {
        if (!Holds(index))
        {
            throw NotInLog(this, index);
        }

        return SlotOf(index).Header;

        static ArgumentOutOfRangeException NotInLog(RaftLog log, LogIndex index) =>
            new(nameof(index), $"Entry {index} is not in the log, which holds {log.First}..{log.LastIndex}.");
    }

    /// <summary>The id of an entry in the log, or of the entry just before its first.</summary>
    public EntryId IdAt(LogIndex index)
    {
        if (!TryTermAt(index, out var term))
        {
            throw NotInLog(this, index);
        }

        return new EntryId(term, index);

        static InvariantViolationException NotInLog(RaftLog log, LogIndex index) =>
            new($"entry {index} is not in the log, which holds {log.First}..{log.LastIndex}");
    }

    /// <summary>
    /// The configuration in effect at an index. If that one was trimmed, returns the oldest retained configuration.
    /// </summary>
    public ConfigEntry ConfigAt(LogIndex index)
    {
        var at = _configs.Count - 1;
        while (at > 0 && _configs[at].Index > index)
        {
            at--;
        }

        return _configs[at];
    }

    /// <summary>Bytes of the entries after <paramref name="after"/> up to <paramref name="last"/>.</summary>
    public long BytesBetween(LogIndex after, LogIndex last)
    {
        after = LogIndex.Max(after, Before.Index);
        return last > after ? EndOf(last) - EndOf(after) : 0;
    }

    /// <summary>
    /// The last index of the longest range from <paramref name="first"/> that fits in <paramref name="bytes"/>. The
    /// range has at least one entry.
    /// </summary>
    public LogIndex LastWithin(LogIndex first, long bytes, LogIndex last)
    {
        var start = EndOf(first.Previous);
        while (first < last)
        {
            var middle = first + (int)((last - first + 1) / 2);
            if (EndOf(middle) - start <= bytes)
            {
                first = middle;
            }
            else
            {
                last = middle.Previous;
            }
        }

        return first;
    }

    /// <summary>
    /// Finds the last entry at or below <paramref name="upTo"/> whose term is at most <paramref name="term"/>. Returns
    /// false if that entry is older than <c>Before</c>. Uses binary search, since terms never decrease along a log.
    /// </summary>
    public bool TryLastOfTermAtMost(Term term, LogIndex upTo, out EntryId found)
    {
        found = Before;
        if (upTo < Before.Index || Before.Term > term)
        {
            return false;
        }

        var low = Before.Index;
        var high = LogIndex.Min(upTo, LastIndex);
        while (low < high)
        {
            var middle = low + (int)((high - low + 1) / 2);
            if (SlotOf(middle).Header.Id.Term <= term)
            {
                low = middle;
            }
            else
            {
                high = middle.Previous;
            }
        }

        found = IdAt(low);
        return true;
    }

    public void Append(EntryHeader header)
    {
        var last = Last;
        if (header.Id.Index != last.Index.Next || header.Id.Term < last.Term)
        {
            throw OutOfOrder(header.Id, last);
        }

        var end = EndOf(last.Index) + header.Length;
        if (_count == _slots.Length)
        {
            Resize(_slots.Length * 2);
        }

        At(_count) = new Slot(header, end);
        _count++;

        static InvariantViolationException OutOfOrder(EntryId entry, EntryId last) =>
            new($"entry {entry} cannot follow entry {last} in the log");
    }

    /// <summary>Adds a configuration, which takes effect immediately.</summary>
    public void AddConfig(ConfigEntry config)
    {
        Invariant.Holds(
            config.Index > _configs[^1].Index,
            $"the configuration at index {config.Index} is added after the one at index {_configs[^1].Index}");
        _configs.Add(config);
    }

    /// <summary>Drops the tail from <paramref name="first"/> on, and the configurations in it.</summary>
    public void TruncateFrom(LogIndex first)
    {
        Invariant.Holds(
            Holds(first), $"cannot truncate from index {first}, because the log holds {First}..{LastIndex}");
        _count = (int)(first - First);
        while (_configs.Count > 1 && _configs[^1].Index >= first)
        {
            _configs.RemoveAt(_configs.Count - 1);
        }
    }

    /// <summary>
    /// Drops the entries up to <paramref name="upTo"/>. Also drops the configurations older than the one in effect at
    /// the snapshot's index. That one is committed, so the log can never revert to them.
    /// </summary>
    public void TrimPrefix(LogIndex upTo, LogIndex snapshot)
    {
        if (upTo > Before.Index)
        {
            var before = IdAt(upTo);
            _bytesBefore = EndOf(upTo);
            var dropped = (int)(upTo - Before.Index);
            _head = (_head + dropped) & (_slots.Length - 1);
            _count -= dropped;
            Before = before;
            ShrinkIfSparse();
        }

        while (_configs.Count > 1 && _configs[1].Index <= snapshot)
        {
            _configs.RemoveAt(0);
        }
    }

    /// <summary>
    /// Discards all entries and restarts the log just after a snapshot. Used when the log does not contain the
    /// snapshot's last entry.
    /// </summary>
    public void RestartAfter(SnapshotMetadata snapshot)
    {
        Before = snapshot.Last;
        _slots = new Slot[CapacityMin];
        _head = 0;
        _count = 0;
        _bytesBefore = 0;
        _configs.Clear();
        _configs.Add(new ConfigEntry(snapshot.ConfigIndex, snapshot.Config));
    }

    private long EndOf(LogIndex index) => index == Before.Index ? _bytesBefore : SlotOf(index).EndBytes;

    private ref Slot SlotOf(LogIndex index) => ref At((int)(index - First));

    private ref Slot At(int offset) => ref _slots[(_head + offset) & (_slots.Length - 1)];

    private void ShrinkIfSparse()
    {
        if (_slots.Length > CapacityMin && _count < _slots.Length / SparseDivisor)
        {
            Resize(_slots.Length / 2);
        }
    }

    private void Resize(int capacity)
    {
        var slots = new Slot[capacity];
        for (var i = 0; i < _count; i++)
        {
            slots[i] = At(i);
        }

        _slots = slots;
        _head = 0;
    }

    /// <summary>
    /// A header and the cumulative size of all entries up to it, so that a range's size is a subtraction.
    /// </summary>
    private readonly record struct Slot(EntryHeader Header, long EndBytes);
}
