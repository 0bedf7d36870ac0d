namespace Quorate.Mvcc;

/// <summary>All replicated tables other than the keys, in snapshot order. Immutable.</summary>
internal sealed class ReplicatedTables
{
    // A row is a tree node or two, and its entry in the leader's expiry queue.
    private const long RowMemoryBytes = 176;

    private readonly ReplicatedTable[] _tables;

    private ReplicatedTables(ReplicatedTable[] tables) => _tables = tables;

    /// <summary>An empty instance of every table that this build knows. Register new tables here.</summary>
    public static IReadOnlyList<ReplicatedTable> All { get; } =
    [
        MemberTable.Empty, AlarmTable.Empty, LeaseTable.Empty, SessionTable.Empty, ClaimTable.Empty,
        DowngradeTable.Empty, LeaseCheckpoints.Empty, AuthTable.Empty, WriteSlots.Empty, PolicyTable.Empty,
        FloorTable.Empty, ClockTable.Empty,
    ];

    /// <summary>The replicated corrections for timestamps that were written while the clock was ahead.</summary>
    public ClockTable Clock => Get<ClockTable>();

    public int Count => _tables.Length;

    /// <summary>
    /// An estimate of the managed memory that the tables take. It omits request ids and write ids, which are bounded.
    /// </summary>
    public long MemoryBytes => Auth.EstimatedBytes
        + ((_tables.Sum(static table => table.Rows) - Sessions.Rows - WriteSlots.Rows) * RowMemoryBytes);

    public ReplicatedTable this[int at] => _tables[at];

    /// <summary>The replicated members.</summary>
    public MemberTable Members => Get<MemberTable>();

    /// <summary>The replicated alarms.</summary>
    public AlarmTable Alarms => Get<AlarmTable>();

    /// <summary>The replicated leases.</summary>
    public LeaseTable Leases => Get<LeaseTable>();

    /// <summary>
    /// The replicated results of recent commands, by request id. They keep a duplicate from being applied again.
    /// </summary>
    public SessionTable Sessions => Get<SessionTable>();

    /// <summary>The replicated compaction pins and key reservations.</summary>
    public ClaimTable Claims => Get<ClaimTable>();

    /// <summary>The replicated data from which lease ages are recovered after a restart or snapshot install.</summary>
    public LeaseCheckpoints LeaseCheckpoints => Get<LeaseCheckpoints>();

    /// <summary>The replicated users and roles.</summary>
    public AuthTable Auth => Get<AuthTable>();

    /// <summary>The replicated ids of applied writes. They keep a retried write from being applied twice.</summary>
    public WriteSlots WriteSlots => Get<WriteSlots>();

    /// <summary>The replicated policies.</summary>
    public PolicyTable Policies => Get<PolicyTable>();

    /// <summary>The replicated floors: the revision that each key range is compacted to.</summary>
    public FloorTable Floors => Get<FloorTable>();

    /// <summary>Creates the empty tables, including any that a test adds to simulate a later build.</summary>
    public static ReplicatedTables Empty(StateMachineOptions options) => new([.. All, .. options.LaterTables]);

    /// <summary>The index of the table of that name, or -1.</summary>
    public int Find(string name) => Array.FindIndex(_tables, table => table.Name == name);

    /// <summary>The index of the table that applies commands of this kind, or -1.</summary>
    public int FindAppliedBy(byte kind) => Array.FindIndex(_tables, table => table.Applies(kind));

    /// <summary>Returns a copy in which <paramref name="table"/> replaces the table of the same type.</summary>
    public ReplicatedTables With(ReplicatedTable table)
    {
        var copy = (ReplicatedTable[])_tables.Clone();
        copy[IndexOf(copy, table.GetType())] = table;
        return new ReplicatedTables(copy);
    }

    private static int IndexOf(ReplicatedTable[] tables, Type type)
    {
        var at = 0;
        while (tables[at].GetType() != type)
        {
            at++;
        }

        return at;
    }

    private T Get<T>()
        where T : ReplicatedTable => (T)_tables[Key<T>.Index];

    private static class Key<T>
    {
        public static readonly int Index = IndexOf([.. All], typeof(T));
    }
}
