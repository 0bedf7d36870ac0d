namespace Quorate.Mvcc;

/// <summary>
/// Interns the names of the authors of writes, so that a record stores only an id. Ids are local to one state machine.
/// Two kinds of name are stored in the record instead, and freed with it: new names once this table is full, and lease
/// ids, which never recur. Only one thread may call <c>Pack</c>; any thread with an open read view may unpack records.
/// </summary>
internal sealed class AuthorNames
{
    // The memory limit for interned names, and the overhead charged per name. Together they allow at most 65,536 names,
    // so an id fits the 16 bits that PackedStamp has for it.
    private const int BytesMax = 4 << 20;
    private const int OverheadBytes = 64;

    private readonly Dictionary<ulong, int> _idsByHash = [];

    // The names, indexed by author id. A full array is replaced by a larger copy, which is published before any record
    // that uses a new id, so a reader never sees an id outside the array.
    private byte[][] _names = new byte[8][];
    private int _bytes;
    private int _lastId;

    public PackedStamp Pack(in Stamp stamp) => !stamp.Name.IsEmpty && stamp.Kind != AuthorKind.Lease
        && (stamp.Name.SequenceEqual(_names[_lastId]) || TrySelect(stamp.Name))
            ? PackedStamp.Interned(stamp, _lastId)
            : PackedStamp.Inline(stamp);

    /// <summary>
    /// Returns a record's time and author as stored, before <see cref="ClockTable"/> corrects the time for clock jumps.
    /// </summary>
    public unsafe Stamp Unpack(Record* record)
    {
        var packed = record->Stamp;
        return new Stamp(
            packed.UnixMs, packed.Kind, packed.IsInterned ? _names[packed.Name] : Record.InlineAuthor(record));
    }

    // Sets _lastId to the id of a name, adding the name if it is new. Returns false if another name has the same hash,
    // or if the table is full.
    private bool TrySelect(ReadOnlySpan<byte> name)
    {
        var hash = default(StateHash);
        hash.Add(name);
        if (_idsByHash.TryGetValue(hash.Value, out _lastId))
        {
            return name.SequenceEqual(_names[_lastId]);
        }

        if (_bytes >= BytesMax)
        {
            return false;
        }

        _lastId = _idsByHash.Count;
        if (_lastId == _names.Length)
        {
            var grown = new byte[2 * _lastId][];
            _names.CopyTo(grown, 0);
            Volatile.Write(ref _names, grown);
        }

        _names[_lastId] = name.ToArray();
        _idsByHash.Add(hash.Value, _lastId);
        _bytes += OverheadBytes + name.Length;
        return true;
    }
}
