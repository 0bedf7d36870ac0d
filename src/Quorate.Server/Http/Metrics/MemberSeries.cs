using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Http.Metrics;

/// <summary>The series of consensus, disk, store and peers.</summary>
internal static class MemberSeries
{
    /// <summary>Writes them; while the member is restarted there are no figures, and their series pause.</summary>
    public static void Write(MetricsPage page, MemberStatus status, NodeMetrics node, MemberFigures? figures)
    {
        WriteIdentity(page, status);
        WriteRaft(page, status.Raft);
        WriteLoops(page, node);
        WriteStore(page, status);
        if (figures is not null)
        {
            WriteFigures(page, figures);
            foreach (var peer in figures.Peers)
            {
                WritePeer(page, status.Raft.Self, peer);
            }
        }
    }

    private static void WriteIdentity(MetricsPage page, MemberStatus status)
    {
        var (self, minor) = (Hex(status.Raft.Self), new Version(ProductVersion.Etcd).ToString(2));
        page.Gauge("quorate_build_info", "The version of this build.", 1, ("version", ProductVersion.Text));
        page.Gauge("etcd_server_version", "The version of etcd's API.", 1, ("server_version", ProductVersion.Etcd));
        page.Gauge("etcd_cluster_version", "The same without its patch number.", 1, ("cluster_version", minor));
        page.Gauge("etcd_server_id", "The id of this member.", 1, ("server_id", self));
        foreach (var member in status.Members)
        {
            page.Gauge("etcd_network_known_peers", "The members.", 1, ("Local", self), ("Remote", Hex(member.Id)));
        }
    }

    private static void WriteRaft(MetricsPage page, RaftStatus raft)
    {
        page.Gauge("etcd_server_has_leader", "Whether this member knows a leader.", raft.Leader != NodeId.None);
        page.Gauge("etcd_server_is_leader", "Whether this member leads.", raft.Role == RaftRole.Leader);
        page.Gauge("etcd_server_is_learner", "Whether this member is a learner.", raft.Config.IsLearner(raft.Self));
        page.Untyped("etcd_server_proposals_committed_total", "The commit index.", raft.Commit.Value);
        page.Untyped("etcd_server_proposals_applied_total", "The applied index.", raft.Applied.Value);
        page.Gauge("quorate_raft_term", "The term.", raft.HardState.Term.Value);
        foreach (var follower in raft.Followers)
        {
            page.Gauge(
                "quorate_raft_follower_lag_bytes", "At the leader: log that a follower is not known to hold.",
                follower.LagBytes, ("member", Hex(follower.Id)));
        }
    }

    private static void WriteLoops(MetricsPage page, NodeMetrics node)
    {
        page.Counter("etcd_server_leader_changes_seen_total", "Times a member became leader.", node.LeaderChanges);
        page.Histogram("etcd_disk_wal_fsync_duration_seconds", "Write and sync of a frame of the log.", node.Syncs);
        page.Counter("etcd_disk_wal_write_bytes_total", "Bytes of the log made durable.", node.BytesWritten);
        page.Counter("quorate_wal_entries_total", "Entries made durable.", node.EntriesWritten);
        page.Histogram(
            "etcd_disk_backend_commit_duration_seconds", "Apply of a batch to the store, which is in memory.",
            node.Applies);
        page.Counter("etcd_server_slow_apply_total", "Batches whose apply took too long.", node.SlowApplies);
        page.Counter("quorate_peer_frames_dropped_total", "Messages from peers not taken.", node.FramesDropped);
        page.Counter("quorate_storage_damaged_files_total", "Files found damaged.", node.DamagedFiles);
    }

    private static void WriteStore(MetricsPage page, MemberStatus status)
    {
        page.Gauge("etcd_mvcc_db_total_size_in_bytes", "The store, as the quota counts it.", status.StateBytes);
        page.Gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same: it does not fragment.", status.StateBytes);
        page.Gauge(
            "etcd_server_quota_backend_bytes", "The size from which on puts are refused.",
            status.QuotaBytes ?? double.PositiveInfinity);
        page.Gauge("etcd_debugging_mvcc_current_revision", "The store's revision.", status.Revision.Value);
        page.Gauge("etcd_debugging_mvcc_compact_revision", "The compacted revision.", status.CompactRevision.Value);
        page.Gauge("quorate_apply_queued_bytes", "Committed entries that wait for apply.", status.UnappliedBytes);
        page.Gauge("quorate_storage_full", "Whether the disk has no room for more log.", status.NoSpace);
        foreach (var alarm in status.Alarms)
        {
            page.Gauge(
                "etcd_debugging_server_alarms", "The alarms that are raised.", 1,
                ("alarm_type", alarm.Kind.ToString().ToUpperInvariant()), ("server_id", $"{alarm.MemberId:x}"));
        }
    }

    private static void WriteFigures(MetricsPage page, MemberFigures figures)
    {
        page.Gauge("etcd_server_proposals_pending", "Proposals not answered yet.", figures.Waiting.Proposals);
        page.Gauge("quorate_reads_pending", "Linearizable reads not confirmed yet.", figures.Waiting.Reads);
        page.Counter("etcd_mvcc_put_total", "Keys written.", figures.Work.Puts);
        page.Counter("etcd_mvcc_delete_total", "Deletes of a key or a range.", figures.Work.Deletes);
        page.Counter("etcd_mvcc_txn_total", "Transactions applied.", figures.Work.Txns);
        page.Untyped("etcd_debugging_mvcc_keys_total", "Keys in the store.", figures.Store.Keys);
        page.Untyped("etcd_debugging_mvcc_watcher_total", "Watchers.", figures.Watchers.All);
        page.Untyped("etcd_debugging_mvcc_slow_watcher_total", "Watchers that are behind.", figures.Watchers.Behind);
        page.Gauge("quorate_leases", "Leases in the store.", figures.Leases);
        page.Gauge("quorate_store_memory_bytes", "Memory of records and index.", figures.Store.NativeBytes);
    }

    private static void WritePeer(MetricsPage page, NodeId self, PeerFigures peer)
    {
        var id = Hex(peer.Peer);
        page.Gauge("etcd_network_active_peers", "Links that are up.", peer.IsUp, ("Local", Hex(self)), ("Remote", id));
        page.Counter("etcd_network_peer_sent_bytes_total", "Sent to a member.", peer.BytesOut, ("To", id));
        page.Counter("etcd_network_peer_received_bytes_total", "Read from a member.", peer.BytesIn, ("From", id));
        page.Counter("etcd_network_peer_sent_failures_total", "Messages not sent.", peer.DropsOut, ("To", id));
        page.Histogram(
            "etcd_network_peer_round_trip_time_seconds", "The shortest recent round trip, taken at each scrape.",
            peer.RoundTrips, ("To", id));
    }

    private static string Hex(NodeId id) => $"{id.Value:x}";
}
