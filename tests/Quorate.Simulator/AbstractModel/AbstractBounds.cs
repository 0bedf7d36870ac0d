namespace Quorate.Simulator;

/// <summary>The limits of the state space to explore.</summary>
internal sealed record AbstractBounds(ulong TermMax, int EntriesMax, int WritesMax, bool WithDuplicates)
{
    /// <summary>Three nodes, two terms, three entries, four messages in flight and two pending disk writes.</summary>
    public static AbstractBounds Full { get; } = new(TermMax: 2, EntriesMax: 3, WritesMax: 2, WithDuplicates: true);

    /// <summary>
    /// Like <c>Full</c>, but with one configuration change, only one pending disk write and no duplicate messages.
    /// </summary>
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
    /// <summary>The configuration never changes.</summary>
    None,

    /// <summary>The configuration changes by joint consensus (Raft thesis 4.3).</summary>
    Joint,

    /// <summary>
    /// The configuration changes in one step, which is deliberately unsafe: the old and new majorities need not
    /// overlap. The explorer is expected to find a safety violation.
    /// </summary>
    AtOnce,
}
