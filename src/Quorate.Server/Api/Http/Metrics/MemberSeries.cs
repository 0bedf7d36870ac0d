using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The metrics of Raft, the disk, the store and peers.</summary>
internal static class MemberSeries
{
    /// <summary>
    /// Writes the metrics. Those from <paramref name="figures"/> are omitted while the member restarts.
    /// </summary>
    public static void Write(MetricsPage page, MemberStatus status, NodeMetrics node, MemberFigures? figures)
    {
        WriteIdentity(page, status);
        WriteRaft(page, status.Raft);
        WriteStalls(page, status);
        WriteLoops(page, node);
        WriteStore(page, status);
        CapacitySeries.Write(page, status);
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
        page.Gauge("quorate_build_info", "Quorate version, in the version label.", 1, ("version", ProductVersion.Text));
        page.Gauge(
            "etcd_server_version",
            "Supported etcd API version, in the server_version label.", 1, ("server_version", ProductVersion.Etcd));
        page.Gauge(
            "etcd_cluster_version",
            "Major and minor etcd API version, in the cluster_version label.", 1, ("cluster_version", minor));
        page.Gauge("etcd_server_id", "ID of this member, in the server_id label.", 1, ("server_id", self));
        foreach (var member in status.Members)
        {
            page.Gauge(
                "etcd_network_known_peers",
                "Known cluster members, one series each.", 1, ("Local", self), ("Remote", Hex(member.Id)));
        }
    }

    private static void WriteRaft(MetricsPage page, RaftStatus raft)
    {
        page.Gauge(
            "etcd_server_has_leader", "1 if this member knows a leader, otherwise 0.", raft.Leader != NodeId.None);
        page.Gauge(
            "etcd_server_is_leader", "1 if this member is the leader, otherwise 0.", raft.Role == RaftRole.Leader);
        page.Gauge(
            "etcd_server_is_learner", "1 if this member is a learner, otherwise 0.", raft.Config.IsLearner(raft.Self));
        page.Untyped("etcd_server_proposals_committed_total", "Raft commit index.", raft.Commit.Value);
        page.Untyped("etcd_server_proposals_applied_total", "Raft applied index.", raft.Applied.Value);
        page.Gauge("quorate_raft_term", "Current Raft term.", raft.HardState.Term.Value);
        foreach (var follower in raft.Followers)
        {
            page.Gauge(
                "quorate_raft_follower_lag_bytes", "Bytes of log that a follower has not acknowledged. Leader only.",
                follower.LagBytes, ("member", Hex(follower.Id)));
        }
    }

    private static void WriteStalls(MetricsPage page, MemberStatus status)
    {
        page.Gauge(
            "quorate_storage_files_missing", "1 if the data directory or the WAL was deleted or replaced.",
            status.MissingPath is not null);
        page.Gauge(
            "quorate_storage_wal_gap", "1 if a startup found a WAL file missing, until the warning is cleared.",
            status.WalGap is not null);
        page.Gauge(
            "quorate_raft_quorum_stalled", "1 if the leader cannot replicate new entries to a quorum.",
            status.Stalls.BlocksQuorum);
        foreach (var member in status.Stalls.Members)
        {
            page.Gauge(
                "quorate_raft_member_stalled", "1 for each member that responds to heartbeats but is stalled.", 1,
                ("name", LeaderInfo.NameOf(status, member.Id)), ("cause", $"{member.Cause}".ToLowerInvariant()));
        }
    }

    private static void WriteLoops(MetricsPage page, NodeMetrics node)
    {
        page.Counter("etcd_server_leader_changes_seen_total", "Number of leader changes seen.", node.LeaderChanges);
        page.Histogram("etcd_disk_wal_fsync_duration_seconds", "Time to write and fsync one WAL frame.", node.Syncs);
        page.Counter("etcd_disk_wal_write_bytes_total", "Bytes written and synced to the WAL.", node.BytesWritten);
        page.Counter("quorate_wal_entries_total", "Number of log entries written and synced.", node.EntriesWritten);
        page.Histogram(
            "etcd_disk_backend_commit_duration_seconds", "Time to apply one batch to the store.",
            node.Applies);
        page.Counter("etcd_server_slow_apply_total", "Number of batches that were slow to apply.", node.SlowApplies);
        page.Counter(
            "quorate_peer_frames_dropped_total",
            "Number of peer messages dropped because the inbound queue was full.", node.FramesDropped);
        page.Counter("quorate_storage_damaged_files_total", "Number of damaged files found.", node.DamagedFiles);
        page.Gauge("quorate_storage_damaged_values", "Number of damaged values without a copy.", node.MissingValues);
    }

    private static void WriteStore(MetricsPage page, MemberStatus status)
    {
        page.Gauge(
            "etcd_mvcc_db_total_size_in_bytes", "Size of the store, as counted against the quota.", status.StateBytes);
        page.Gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Size of the store in use. Equals the total size: space is freed automatically.", status.StateBytes);
        page.Gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.", status.Revision.Value);
        page.Gauge(
            "etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.", status.CompactRevision.Value);
        page.Gauge(
            "quorate_apply_queued_bytes", "Bytes of committed entries waiting to be applied.", status.UnappliedBytes);
        page.Gauge("quorate_storage_full", "1 if the disk has no space left for the WAL, otherwise 0.", status.NoSpace);
        foreach (var alarm in status.Alarms)
        {
            page.Gauge(
                "etcd_debugging_server_alarms", "Active alarms, one series each.", 1,
                ("alarm_type", alarm.Kind.ToString().ToUpperInvariant()), ("server_id", $"{alarm.MemberId:x}"));
        }
    }

    private static void WriteFigures(MetricsPage page, MemberFigures figures)
    {
        page.Gauge(
            "quorate_scrub_last_completed_timestamp_seconds",
            "When the last check of all stored values ended, in Unix time; 0 if none has.", figures.ScrubCompletedAt);
        page.Gauge("etcd_server_proposals_pending", "Number of pending proposals.", figures.Waiting.Proposals);
        page.Gauge(
            "quorate_reads_pending", "Number of linearizable reads waiting for confirmation.", figures.Waiting.Reads);
        page.Counter("etcd_mvcc_put_total", "Number of puts applied.", figures.Work.Puts);
        page.Counter("etcd_mvcc_delete_total", "Number of key and range deletes applied.", figures.Work.Deletes);
        page.Counter("etcd_mvcc_txn_total", "Number of transactions applied.", figures.Work.Txns);
        page.Untyped("etcd_debugging_mvcc_keys_total", "Number of keys in the store.", figures.Store.Keys);
        page.Untyped("etcd_debugging_mvcc_watcher_total", "Number of watchers.", figures.Watchers.All);
        page.Untyped(
            "etcd_debugging_mvcc_slow_watcher_total",
            "Number of watchers that are catching up.", figures.Watchers.Behind);
        page.Gauge("quorate_leases", "Number of leases.", figures.Leases);
        page.Gauge(
            "quorate_store_memory_bytes", "Memory used by the store, apart from the value cache.",
            figures.Store.NativeBytes);
        page.Gauge("quorate_store_segments", "Number of segment files that hold values.", figures.Store.Segments);
        page.Gauge("quorate_store_segment_bytes", "Size of the store's segment files.", figures.Store.SegmentBytes);
        page.Gauge(
            "quorate_store_unflushed_bytes", "Bytes that the next checkpoint will write to segment files.",
            figures.Store.UnflushedBytes);
        page.Gauge("quorate_store_value_cache_bytes", "Memory filled by the value cache.", figures.ValueCacheBytes);
        WriteLeases(page, figures.LeaseCounters);
    }

    private static void WriteLeases(MetricsPage page, LeaseCounters leases)
    {
        page.Counter("etcd_debugging_lease_granted_total", "Number of leases granted.", leases.Granted);
        page.Counter("etcd_debugging_lease_renewed_total", "Number of renewals seen as the leader.", leases.Renewed);
        page.Counter("etcd_debugging_lease_revoked_total", "Number of leases revoked or expired.", leases.Revoked);
        page.Counter("etcd_server_lease_expired_total", "Number of leases expired as the leader.", leases.Expired);
    }

    private static void WritePeer(MetricsPage page, NodeId self, PeerFigures peer)
    {
        var id = Hex(peer.Peer);
        page.Gauge(
            "etcd_network_active_peers",
            "1 if the peer is connected, otherwise 0.", peer.IsUp, ("Local", Hex(self)), ("Remote", id));
        page.Counter("etcd_network_peer_sent_bytes_total", "Bytes sent to a peer.", peer.BytesOut, ("To", id));
        page.Counter(
            "etcd_network_peer_received_bytes_total", "Bytes received from a peer.", peer.BytesIn, ("From", id));
        page.Counter(
            "etcd_network_peer_sent_failures_total",
            "Number of messages that could not be sent to a peer.", peer.DropsOut, ("To", id));
        page.Histogram(
            "etcd_network_peer_round_trip_time_seconds",
            "Time until a peer echoes a probe.",
            peer.RoundTrips, ("To", id));
    }

    private static string Hex(NodeId id) => $"{id.Value:x}";
}
