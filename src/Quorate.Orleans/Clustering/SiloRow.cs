namespace Quorate.Orleans;

/// <summary>The stored form of a membership entry. Its property names are part of docs/format/orleans.md.</summary>
internal sealed record SiloRow(
    string Address, SiloStatus Status, int ProxyPort, string? HostName, string? SiloName, string? RoleName,
    int UpdateZone, int FaultZone, DateTime StartTime, DateTime AliveTime, SiloRow.Vote[] Votes)
{
    public static SiloRow Of(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(), entry.Status, entry.ProxyPort, entry.HostName, entry.SiloName,
        entry.RoleName, entry.UpdateZone, entry.FaultZone, entry.StartTime, entry.IAmAliveTime,
        [.. (entry.SuspectTimes ?? []).Select(static vote => new Vote(vote.Item1.ToParsableString(), vote.Item2))]);

    /// <summary>Changes the status. A death is recorded with a vote, whose time delays the cleanup.</summary>
    public SiloRow With(SiloStatus status, SiloAddress writer) => this with
    {
        Status = status,
        Votes = status == SiloStatus.Dead ? [.. Votes, new(writer.ToParsableString(), DateTime.UtcNow)] : Votes,
    };

    public MembershipEntry ToEntry(DateTime heartbeat) => new()
    {
        SiloAddress = SiloAddress.FromParsableString(Address),
        Status = Status,
        ProxyPort = ProxyPort,
        HostName = HostName!,
        SiloName = SiloName!,
        RoleName = RoleName,
        UpdateZone = UpdateZone,
        FaultZone = FaultZone,
        StartTime = StartTime,
        IAmAliveTime = heartbeat > AliveTime ? heartbeat : AliveTime,
        SuspectTimes = [.. Votes.Select(vote => Tuple.Create(SiloAddress.FromParsableString(vote.Silo), vote.Time))],
    };

    /// <summary>Another silo's vote that this one is dead.</summary>
    public sealed record Vote(string Silo, DateTime Time);
}
