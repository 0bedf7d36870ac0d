namespace Quorate.Mvcc;

/// <summary>
/// The limits that apply enforces. They are replicated, so they are equal on all nodes and change only through the log.
/// </summary>
/// <param name="PublishersMax">The maximum number of members with published attributes.</param>
internal readonly record struct StateLimits(uint PublishersMax)
{
    /// <summary>The limits of a new store.</summary>
    public static StateLimits Default { get; } = new(PublishersMax: MemberTable.MembersMax);
}
