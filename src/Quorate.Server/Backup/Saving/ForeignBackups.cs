using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Notices another cluster in the destination: a backup that is dated after this node's startup, from a data directory
/// that has not been a member since then.
/// </summary>
internal sealed partial class ForeignBackups(IBackupDestination destination, TimeProvider time, ILogger logger)
{
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly HashSet<(Raft.NodeId, uint?)> _members = [];
    private volatile string? _warning;

    /// <summary>Null unless the last listing had such a backup. Any thread may read it.</summary>
    public string? Warning => _warning;

    /// <summary>Remembers the current members, so that their backups stay known after a removal.</summary>
    public void Observe(MemberStatus status)
    {
        _members.Add((status.Raft.Self, (uint)status.DirectoryId));
        _members.UnionWith(status.Members.Select(static member => (member.Id, (uint?)member.Directory)));
    }

    public void Check(IEnumerable<BackupName> backups, MemberStatus status)
    {
        // A member without a leader may not know the current members.
        Observe(status);
        if (status.Raft.Leader == Raft.NodeId.None)
        {
            return;
        }

        var now = time.GetUtcNow();
        var foreign = backups.Where(name => name.TakenAt > _startedAt && name.TakenAt <= now)
            .FirstOrDefault(name => !_members.Contains((name.Member, name.Directory)) && !IsUnrecorded(name));
        var wasKnown = _warning is not null;
        _warning = foreign is null
            ? null
            : $"Another cluster has saved the backup {destination.PathOf(foreign.ToString())}, so a restore will ask "
                + "which cluster is meant. Give each cluster its own --backup-dir, and move the other's files there.";
        if (_warning is not null && !wasKnown)
        {
            LogForeign(logger, _warning);
        }

        bool IsUnrecorded(BackupName name) =>
            status.Members.Any(member => member.Id == name.Member && member.Directory == 0)
            && name.Member != status.Raft.Self;
    }

    [LoggerMessage(2262, LogLevel.Warning, "{Warning}")]
    private static partial void LogForeign(ILogger logger, string warning);
}
