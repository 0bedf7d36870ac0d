using System.Collections.Immutable;

namespace Quorate.Orleans;

/// <summary>The newest membership table that a silo has read or written.</summary>
/// <remarks>
/// Orleans only ever raises the version and a silo's status, and removes only dead rows. A stored table that breaks
/// these rules was changed by something else. See docs/format/orleans.md.
/// </remarks>
internal sealed record KnownTable(int Version, ImmutableDictionary<SiloAddress, SiloRow> Rows)
{
    public static KnownTable Empty { get; } = new(0, ImmutableDictionary<SiloAddress, SiloRow>.Empty);

    public static KnownTable Of(MembershipTableData table) => new(
        table.Version.Version,
        table.Members.ToImmutableDictionary(static row => row.Item1.SiloAddress, static row => SiloRow.Of(row.Item1)));

    /// <summary>Returns the next version, in which one row has changed.</summary>
    public KnownTable With(MembershipEntry entry) =>
        new(Version + 1, Rows.SetItem(entry.SiloAddress, SiloRow.Of(entry)));

    public bool HasMember(SiloAddress silo) => Rows.GetValueOrDefault(silo) is { Status: not SiloStatus.Dead };

    /// <summary>Returns the rows to write with a higher version, or null if the table has not gone backwards.</summary>
    public List<MembershipEntry>? FindRepairs(MembershipTableData stored, SiloAddress self)
    {
        // A newer table may lack a silo that has died and been cleaned up since. Orleans stops it if it still runs.
        var isNewer = stored.Version.Version > Version;
        var statuses = stored.Members.ToDictionary(static row => row.Item1.SiloAddress, static row => row.Item1.Status);
        var lost =
            from row in Rows
            where statuses.TryGetValue(row.Key, out var status)
                ? status < row.Value.Status
                : !isNewer && row.Value.Status != SiloStatus.Dead
            select row.Value;

        // An unknown silo is either long dead or has become active without the known ones. In that case it may have
        // activated their grains, so it must stop instead of being merged in.
        var strangers =
            from row in stored.Members
            where !isNewer && !Rows.ContainsKey(row.Item1.SiloAddress)
                && row.Item1.Status is > SiloStatus.Joining and < SiloStatus.Dead
            select SiloRow.Of(row.Item1).With(SiloStatus.Dead, self);

        List<MembershipEntry> repairs = [.. lost.Concat(strangers).Select(static row => row.ToEntry(default))];
        return repairs.Count > 0 || stored.Version.Version < Version ? repairs : null;
    }
}
