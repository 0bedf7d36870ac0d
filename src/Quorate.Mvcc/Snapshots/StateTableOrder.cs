namespace Quorate.Mvcc;

/// <summary>
/// Tracks which table of a snapshot is being read, and checks the order. Tables must appear in a fixed order, each at
/// most once. Only the first is required.
/// </summary>
internal sealed class StateTableOrder(ReplicatedTables tables)
{
    private const int MetaPlace = 0;
    private const int KvPlace = 1;
    private const int FirstPlace = 2;
    private int _place = -1;

    public bool IsMeta => _place == MetaPlace;

    public bool IsKv => _place == KvPlace;

    /// <summary>
    /// The current table's index among the replicated tables. Not valid for <c>meta</c> or <c>kv</c>.
    /// </summary>
    public int At => _place - FirstPlace;

    /// <summary>Records the start of the snapshot's next table.</summary>
    /// <exception cref="StateFormatException">The table or its version is unknown, or it is out of order.</exception>
    public void Begin(string name, int version)
    {
        var place = PlaceOf(name);
        if (place < 0)
        {
            throw new StateFormatException(
                $"The snapshot contains table '{name}' (version {version}), which this version does not support: "
                + "upgrade this node.");
        }

        var known = VersionOf(place);
        if (version != known)
        {
            throw new StateFormatException(
                $"The table '{name}' has version {version}; this node supports only version {known}.");
        }

        var isFirstTable = _place < 0;
        if (place <= _place || (isFirstTable && place != MetaPlace))
        {
            throw new StateFormatException($"The table '{name}' is out of order in the snapshot.");
        }

        _place = place;
    }

    // Returns the table's position in a snapshot, or -1 if this build does not know the table.
    private int PlaceOf(string name)
    {
        if (name == StateFormat.Meta)
        {
            return MetaPlace;
        }

        if (name == StateFormat.Kv)
        {
            return KvPlace;
        }

        var at = tables.Find(name);
        return at >= 0 ? FirstPlace + at : -1;
    }

    private int VersionOf(int place) => place switch
    {
        MetaPlace => StateFormat.MetaVersion,
        KvPlace => StateFormat.KvVersion,
        _ => tables[place - FirstPlace].Version,
    };
}
