namespace Quorate.Mvcc;

/// <summary>
/// Interns the names of authors, so that a record needs only an id. Names that do not fit here, and lease ids, which
/// never recur, are stored in their records and freed with them. Ids are local to one state machine. There is one
/// writer; any thread may unpack a record of an open view.
/// </summary>
internal sealed class AuthorNames
{
    // The memory limits for interned names. They also keep the ids within the 16 bits of a PackedStamp.
    private const int BytesMax = 4 << 20;
    private const int OverheadBytes = 64;

    private readonly Dictionary<ulong, int> _idsByHash = [];

    // The array is replaced when it grows. A reader always finds a record's author id in it, because the array is
    // published before the record.
    private byte[][] _names = new byte[8][];
    private int _bytes;
    private int _lastId;

    public PackedStamp Pack(in Stamp stamp) => !stamp.Name.IsEmpty && stamp.Kind != AuthorKind.Lease
        && (stamp.Name.SequenceEqual(_names[_lastId]) || TrySelect(stamp.Name))
            ? PackedStamp.Interned(stamp, _lastId)
            : PackedStamp.Inline(stamp);

    /// <summary>A record's stored time and author, without the corrections of the <see cref="ClockTable"/>.</summary>
    public unsafe Stamp Unpack(Record* record)
    {
        var packed = record->Stamp;
        return new Stamp(
            packed.UnixMs, packed.Kind, packed.IsInterned ? _names[packed.Name] : Record.InlineAuthor(record));
    }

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
