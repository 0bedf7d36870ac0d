namespace Quorate.Simulator;

/// <summary>The limits of the state space to explore.</summary>
internal sealed record AbstractBounds(ulong TermMax, int EntriesMax, int WritesMax, bool WithDuplicates)
{
    /// <summary>Three nodes, two terms, three entries, four messages in flight and two pending disk writes.</summary>
    public static AbstractBounds Full { get; } = new(TermMax: 2, EntriesMax: 3, WritesMax: 2, WithDuplicates: true);

    /// <summary>Adds one configuration change, but allows only one pending write and no duplicate messages.</summary>
    public static AbstractBounds Changing { get; } = new(TermMax: 2, EntriesMax: 3, WritesMax: 1, WithDuplicates: false)
    {
        Change = AbstractChange.Joint,
    };

    /// <summary>How the configuration may change.</summary>
    public AbstractChange Change { get; init; }
}

/// <summary>How the configuration of the abstract cluster may change.</summary>
internal enum AbstractChange
{
    /// <summary>Never.</summary>
    None,

    /// <summary>By joint consensus (thesis 4.3).</summary>
    Joint,

    /// <summary>In one step. The two majorities need not overlap, so the explorer must find a violation.</summary>
    AtOnce,
}
