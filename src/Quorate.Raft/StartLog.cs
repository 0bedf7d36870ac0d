namespace Quorate.Raft;

/// <summary>Builds the log from the recovered state, and rejects states that no crash could have produced.</summary>
internal static class StartLog
{
    /// <summary>
    /// Builds the log at startup. If the entries on disk do not match the snapshot's last entry, they are discarded and
    /// the log restarts after the snapshot. In that case <paramref name="discardsLog"/> is true, and the caller must
    /// record a snapshot installation in the WAL.
    /// </summary>
    public static RaftLog Build(RaftStart start, out bool discardsLog)
    {
        var snapshot = start.Snapshot;
        Require(
            snapshot is not null || start.Before == EntryId.Zero, "a log that starts after index 1 needs a snapshot");
        Require(
            start.Before.Index <= (snapshot?.Last.Index ?? LogIndex.Zero),
            "the newest snapshot ends before the log's first entry minus one: entries are missing");

        var log = new RaftLog(start.Before, BaseConfig(snapshot), capacity: start.Entries.Count);
        foreach (var header in start.Entries)
        {
            if (header.Id.Index != log.LastIndex.Next || header.Id.Term < log.Last.Term)
            {
                throw new ArgumentException($"entry {header.Id} cannot follow {log.Last}", nameof(start));
            }

            log.Append(header);
        }

        discardsLog = snapshot is not null && !log.Matches(snapshot.Last);
        if (discardsLog)
        {
            log.RestartAfter(snapshot!);
        }
        else
        {
            AddConfigs(log, start);
        }

        var snapshotIndex = snapshot?.Last.Index ?? LogIndex.Zero;
        Require(
            start.Applied >= snapshotIndex && start.Applied <= log.LastIndex,
            $"applied {start.Applied} is outside of snapshot and log");
        return log;
    }

    private static ConfigEntry BaseConfig(SnapshotMetadata? snapshot) =>
        snapshot is null
            ? new ConfigEntry(LogIndex.Zero, ClusterConfig.Empty)
            : new ConfigEntry(snapshot.ConfigIndex, snapshot.Config);

    private static void AddConfigs(RaftLog log, RaftStart start)
    {
        foreach (var config in start.Configs)
        {
            if (config.Index > log.Configs[^1].Index)
            {
                Require(
                    log.Holds(config.Index) && log.HeaderAt(config.Index).Kind == EntryKind.ConfigChange,
                    $"entry {config.Index} carries no configuration");
                log.AddConfig(config);
            }
        }
    }

    private static void Require(bool condition, string fault)
    {
        if (!condition)
        {
            throw new ArgumentException(fault, "start");
        }
    }
}
