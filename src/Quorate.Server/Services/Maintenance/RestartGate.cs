using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Keeps a member that has restarted in a running cluster unready until it is connected to the voters that the leader
/// reaches. A rolling update stops the next member as soon as this one is ready, and the rest must then form a quorum.
/// </summary>
/// <remarks>Once open, the gate stays open, so it never makes a ready member unready. Thread-safe.</remarks>
internal sealed class RestartGate(IHostedMember member, TimeProvider time)
{
    /// <summary>The longest wait after startup: the usual 30 s of a DNS cache, and time to dial again.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(40);

    private readonly Deadline _deadline = Deadline.After(time, WaitMax);
    private volatile bool _isOpen;

    /// <summary>Returns what the member waits for, or null. Call it after a linearizable read has succeeded.</summary>
    public string? FindWait()
    {
        if (_isOpen || _deadline.IsOver)
        {
            return null;
        }

        var wait = FindWait(member.Status);
        if (wait is null)
        {
            _isOpen = true;
        }

        return _isOpen ? null : wait;
    }

    private string? FindWait(MemberStatus status)
    {
        var raft = status.Raft;
        var unconnected = status.Members
            .Where(other => other.Id != raft.Self && raft.Config.IsVoter(other.Id))
            .Where(voter => !status.Connected.Contains(voter.Id))
            .ToList();
        var sendsReports = member.FeatureLevel >= AlarmTable.LevelOfAllKinds;
        if (unconnected is [] || raft.Role == RaftRole.Leader || !sendsReports)
        {
            return null;
        }

        if (status.LeaderReport is not { } report)
        {
            return "waiting for the leader to report which voters it reaches";
        }

        // The member is new, or the leader has restarted too. Neither is a step of a rolling update.
        if (report.IsFirstContact)
        {
            return null;
        }

        var reached = report.Candidacy?.Connected ?? [];
        var awaited = unconnected.Where(one => reached.Contains(one.Id)).Select(static one => $"\"{one.Name}\"");
        return string.Join(", ", awaited) is { Length: > 0 } names
            ? $"waiting up to {Math.Ceiling(_deadline.Left.TotalSeconds)} s for a connection to {names}, without which "
                + "stopping the next member could lose the quorum"
            : null;
    }
}
