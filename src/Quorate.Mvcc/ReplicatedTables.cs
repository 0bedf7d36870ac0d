namespace Quorate.Mvcc;

/// <summary>All replicated tables other than the keys, in snapshot order. Immutable.</summary>
internal sealed class ReplicatedTables
{
    private readonly ReplicatedTable[] _tables;

    private ReplicatedTables(ReplicatedTable[] tables) => _tables = tables;

    /// <summary>An empty instance of every table that this build knows. Register new tables here.</summary>
    public static IReadOnlyList<ReplicatedTable> All { get; } =
    [
        MemberTable.Empty, AlarmTable.Empty, LeaseTable.Empty, SessionTable.Empty, ClaimTable.Empty,
        DowngradeTable.Empty, LeaseCheckpoints.Empty, AuthTable.Empty, WriteSlots.Empty, PolicyTable.Empty,
        FloorTable.Empty, ClockTable.Empty,
    ];

    /// <summary>The index of <see cref="Clock"/>.</summary>
    public static int ClockAt { get; } = All.ToList().IndexOf(ClockTable.Empty);

    /// <summary>The replicated corrections for timestamps that were written while the clock was ahead.</summary>
    public ClockTable Clock => (ClockTable)_tables[ClockAt];

    public int Count => _tables.Length;

    public ReplicatedTable this[int at] => _tables[at];

    /// <summary>The replicated members.</summary>
    public MemberTable Members => (MemberTable)_tables[0];

    /// <summary>The replicated alarms.</summary>
    public AlarmTable Alarms => (AlarmTable)_tables[1];

    /// <summary>The replicated leases.</summary>
    public LeaseTable Leases => (LeaseTable)_tables[2];

    /// <summary>
    /// The replicated results of recent commands, by request id. They keep a duplicate from being applied again.
    /// </summary>
    public SessionTable Sessions => (SessionTable)_tables[3];

    /// <summary>The replicated compaction pins and key reservations.</summary>
    public ClaimTable Claims => (ClaimTable)_tables[4];

    /// <summary>The replicated data from which lease ages are recovered after a restart or snapshot install.</summary>
    public LeaseCheckpoints LeaseCheckpoints => (LeaseCheckpoints)_tables[6];

    /// <summary>The replicated users and roles.</summary>
    public AuthTable Auth => (AuthTable)_tables[7];

    /// <summary>The replicated ids of applied writes. They keep a retried write from being applied twice.</summary>
    public WriteSlots WriteSlots => (WriteSlots)_tables[8];

    /// <summary>The replicated policies.</summary>
    public PolicyTable Policies => (PolicyTable)_tables[9];

    /// <summary>The replicated floors: the revision that each key range is compacted to.</summary>
    public FloorTable Floors => (FloorTable)_tables[10];

    /// <summary>Creates the empty tables, including any that a test adds to simulate a later build.</summary>
    public static ReplicatedTables Empty(StateMachineOptions options) => new([.. All, .. options.LaterTables]);

    /// <summary>The index of the table of that name, or -1.</summary>
    public int Find(string name) => Array.FindIndex(_tables, table => table.Name == name);

    /// <summary>The index of the table that applies commands of this kind, or -1.</summary>
    public int FindAppliedBy(byte kind) => Array.FindIndex(_tables, table => table.Applies(kind));

    /// <summary>Returns a copy with one table replaced.</summary>
    public ReplicatedTables With(int at, ReplicatedTable table)
    {
        var copy = (ReplicatedTable[])_tables.Clone();
        copy[at] = table;
        return new ReplicatedTables(copy);
    }
}
