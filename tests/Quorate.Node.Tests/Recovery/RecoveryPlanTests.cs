using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Recovery;

/// <summary>Which directory quorum recovery chooses, and what it reports about the others.</summary>
public sealed class RecoveryPlanTests
{
    private const StringComparison Ordinal = StringComparison.Ordinal;
    private readonly MemoryFileSystem _files = new();

    [Fact]
    public void Most_up_to_date_log_is_chosen_by_term_and_then_index()
    {
        var longer = new LeftDirectory(1).Puts(2, 2, 2, 2);
        var newer = new LeftDirectory(2).Puts(2, 3);
        var shorter = new LeftDirectory(3).Puts(2);

        var plan = Judge(newer, longer, shorter);

        Assert.Equal("3@3", plan.Own.Last.ToString());
        Assert.Equal(
            "/data/n2 (\"n2\") is more up to date: its log ends at 3@3, while the log of /data/n1 ends at 5@2. Recover "
            + "from it instead: --data-dir /data/n2 --survey /data/n1",
            Refused(longer, newer));
    }

    [Fact]
    public void Local_directory_is_chosen_if_another_directory_has_an_equal_log()
    {
        Assert.Equal("n2", Judge(new LeftDirectory(2).Puts(2), new LeftDirectory(1).Puts(2)).Name);
    }

    // As in figure 3.7 of the Raft thesis: the leader of term 3 appended an entry at index 2 but never replicated it.
    // In term 4, the other members committed an older entry, from term 2, at that index.
    [Fact]
    public void Recovery_rejects_a_log_that_lacks_a_committed_entry_even_if_it_ends_in_a_later_term()
    {
        var newer = new LeftDirectory(1).Puts(3);
        var committed = new LeftDirectory(2) { Commit = 2, Term = 4 }.Puts(2);

        var told = Refused(newer, committed);

        Assert.StartsWith(
            "/data/n1 is missing entry 2@2, which is known to be committed", told, StringComparison.Ordinal);
        Assert.Contains("--data-dir /data/n2 --survey /data/n1", told, StringComparison.Ordinal);
        Assert.Equal("2@2", Judge(committed, newer).KnownCommitted.ToString());
    }

    [Fact]
    public void Entry_counts_as_committed_if_another_directory_recorded_its_commit()
    {
        var own = new LeftDirectory(1) { Commit = 2 }.Puts(2, 2, 2);
        var other = new LeftDirectory(2) { Commit = 3 }.Puts(2, 2);

        Assert.Equal("3@2", Judge(own, other).KnownCommitted.ToString());
        Assert.Contains(
            Judge(own, other).Doubts,
            doubt => doubt.StartsWith("entry 4 is kept but not known", StringComparison.Ordinal));
    }

    [Fact]
    public void Entries_up_to_the_snapshot_index_count_as_present_and_committed()
    {
        var own = new LeftDirectory(1) { SnapshotAt = 4 }.Puts(2, 2, 2);
        var other = new LeftDirectory(2) { Commit = 3 }.Puts(2, 2);

        var plan = Judge(own, other);

        Assert.Equal("4@2", plan.Own.Last.ToString());
        Assert.Equal("4@2", plan.KnownCommitted.ToString());
        Assert.Equal(["voter \"n3\" (n3 at http://n3:2380) was not surveyed"], plan.Doubts);
    }

    [Fact]
    public void Snapshot_that_is_ahead_of_the_log_replaces_the_log()
    {
        var left = new LeftDirectory(1) { SnapshotAt = 4 }.Puts(2, 2, 2).On(_files);
        var old = new LeftDirectory(2).Puts(2).On(_files);
        var from = _files.List("/data/n1/snapshots").Single();

        // The snapshot file was received and renamed, but the WAL never recorded its install.
        using (var directory = DataDirectory.Open(_files, old.Path))
        {
            using var reader = OpenSnapshot(left.Path).OpenNewest()!;
            using var writer = directory.OpenSnapshots().Create(reader.Metadata);
            var bytes = new byte[1024];
            for (var count = reader.ReadNext(bytes); count > 0; count = reader.ReadNext(bytes))
            {
                writer.Append(bytes.AsSpan(0, count));
            }

            writer.Complete();
        }

        var survey = old.Survey(_files);

        Assert.Equal([from], _files.List("/data/n2/snapshots"));
        Assert.Equal(("4@2", "4@2", 0), ($"{survey.Last}", $"{survey.Committed}", survey.Entries));
    }

    [Fact]
    public void Plan_warns_about_missing_voters_and_about_writes_that_may_be_lost_or_uncommitted()
    {
        var own = new LeftDirectory(1) { Commit = 2 }.Puts(2).Config(2, LeftDirectory.Voters(1, 2, 3, 4)).Puts(2, 2);

        var plan = Judge(own);

        Assert.False(plan.HasMajority);
        Assert.Equal(
            [
                "voter \"n2\" (n2 at http://n2:2380) was not surveyed",
                "voter \"n3\" (n3 at http://n3:2380) was not surveyed",
                "voter \"n4\" (n4 at http://n4:2380) was not surveyed",
                "any writes acknowledged after entry 5@2 are lost",
                "entries 3 to 5 are kept but not known to be committed: this may include writes that were never "
                + "acknowledged or were reported as failed",
                "the membership change at entry 3 is not known to be committed",
            ],
            plan.Doubts);
    }

    [Fact]
    public void Plan_has_a_majority_if_it_reads_the_directories_of_two_of_three_voters()
    {
        var plan = Judge(new LeftDirectory(1) { Commit = 2 }.Puts(2), new LeftDirectory(3).Puts(2));

        Assert.True(plan.HasMajority);
        Assert.Equal(["voter \"n2\" (n2 at http://n2:2380) was not surveyed"], plan.Doubts);
    }

    [Fact]
    public void Plan_for_a_joint_configuration_needs_a_majority_of_both_the_old_and_the_new_voters()
    {
        var roster = Roster.Of(LeftDirectory.Voters(1, 2, 3, 4, 5));
        var joint = new ClusterConfig(
            [new NodeId(1), new NodeId(4), new NodeId(5)], [new NodeId(1), new NodeId(2), new NodeId(3)],
            attachment: roster.ToBytes());
        var own = new LeftDirectory(1).Config(2, joint);

        Assert.False(Judge(own, new LeftDirectory(2).Config(2, joint)).HasMajority);
        Assert.True(JudgeMade(own, new LeftDirectory(2), new LeftDirectory(4).On(_files)).HasMajority);
    }

    [Fact]
    public void Wiped_directory_does_not_count_toward_a_majority_despite_matching_cluster_and_member_ids()
    {
        var own = new LeftDirectory(1)
        {
            Met = [new PeerNote(new NodeId(2), LeftDirectory.DirectoryOf(2))],
        }.Puts(2);
        var emptied = new LeftDirectory(2)
        {
            Identity = new DirectoryIdentity(LeftDirectory.Cluster, new NodeId(2), 99, "n2"),
        };

        var plan = Judge(own, emptied);

        Assert.False(plan.HasMajority);
        Assert.Contains("n2", plan.NotSurveyed.Select(member => member.Name));
        Assert.Contains(
            "/data/n2 is not the data directory that the cluster recorded for \"n2\" and may have been wiped",
            plan.Doubts);
    }

    [Fact]
    public void Plan_detects_a_wiped_directory_because_a_peer_recorded_a_different_directory_id()
    {
        var emptied = new LeftDirectory(1)
        {
            Identity = new DirectoryIdentity(LeftDirectory.Cluster, new NodeId(1), 99, "n1"),
        };
        var other = new LeftDirectory(2)
        {
            Met = [new PeerNote(new NodeId(1), LeftDirectory.DirectoryOf(1))],
        };

        var plan = Judge(emptied, other);

        Assert.False(plan.HasMajority);
        Assert.Contains(
            plan.Doubts, doubt => doubt.StartsWith("/data/n1 is not the data directory", StringComparison.Ordinal));
    }

    // n2 and n3 acknowledged entry 3. Then n2 lost its log and n3 its disk, and n1 never had the entry.
    [Theory]
    [InlineData(2, 3, false)]
    [InlineData(3, 0, false)]
    [InlineData(2, 2, true)]
    public void Member_that_lost_its_log_counts_toward_a_majority_only_if_the_chosen_log_covers_the_lost_entries(
        ulong term, ulong index, bool counts)
    {
        var damaged = new LeftDirectory(2) { LastHeld = new EntryId(new Term(term), new LogIndex(index)) };

        var plan = Judge(new LeftDirectory(1) { Commit = 2 }.Puts(2), damaged);

        Assert.Equal(counts, plan.HasMajority);
        Assert.Equal(!counts, plan.Doubts.Any(doubt => doubt.StartsWith("/data/n2 lost its log", Ordinal)));
        Assert.Equal(!counts, plan.Doubts.Any(doubt => doubt.StartsWith("any writes acknowledged after", Ordinal)));
    }

    [Fact]
    public void Local_member_that_lost_log_entries_does_not_count_toward_a_majority()
    {
        var own = new LeftDirectory(1) { LastHeld = new EntryId(new Term(2), new LogIndex(9)) }.Puts(2, 2);

        Assert.False(Judge(own, new LeftDirectory(2).Puts(2)).HasMajority);
        Assert.True(Judge(own, new LeftDirectory(2), new LeftDirectory(3).Puts(2)).HasMajority);
    }

    [Fact]
    public void Recovery_does_not_treat_a_member_as_the_sole_voter_if_its_configuration_is_outdated()
    {
        var alone = LeftDirectory.Voters(1);
        var own = new LeftDirectory(1) { LastHeld = new EntryId(new Term(5), LogIndex.Zero) }.Config(2, alone);
        var further = new LeftDirectory(2).Config(2, alone).Config(2, LeftDirectory.Voters(1, 2, 3));

        Assert.False(Judge(own).HasMajority);
        Assert.StartsWith("/data/n2 (\"n2\") is more up to date", Refused(own, further));
    }

    [Fact]
    public void Directory_with_a_torn_last_write_is_reported_and_does_not_count_toward_a_majority()
    {
        var own = new LeftDirectory(1).Puts(2).On(_files);
        using (var segment = _files.Open($"/data/n1/wal/{_files.List("/data/n1/wal")[0]}", writable: true))
        {
            segment.Write(3 * 4096, "the remains of a frame"u8);
        }

        var other = new LeftDirectory(2).Puts(2);

        Assert.False(Judge(own, other).HasMajority);
        Assert.Contains(Judge(own, other).Doubts, doubt => doubt.StartsWith("the last write to /data/n1", Ordinal));
    }

    [Fact]
    public void Directory_that_started_without_a_WAL_file_does_not_count_toward_a_majority()
    {
        var own = new LeftDirectory(1).Puts(2).On(_files);
        var other = new LeftDirectory(2).Puts(2);
        Assert.True(Judge(own, other).HasMajority);

        _files.Create($"/data/n1/wal/{9:x16}.wal.missing").Dispose();

        Assert.False(Judge(own, other).HasMajority);
        Assert.Contains(Judge(own, other).Doubts, doubt => doubt.StartsWith("a WAL file of /data/n1", Ordinal));
    }

    [Fact]
    public void Recovery_warns_that_directories_missing_a_committed_entry_may_be_old_copies()
    {
        var own = new LeftDirectory(1) { Commit = 3 }.Puts(2, 2);

        var plan = Judge(own, new LeftDirectory(2).Puts(2), new LeftDirectory(3).Puts(2));

        Assert.False(plan.HasMajority);
        Assert.Equal(2, plan.Doubts.Count(doubt => doubt.Contains("may be an old copy", Ordinal)));
    }

    [Fact]
    public void Directory_that_lacks_a_committed_entry_does_not_count_toward_a_majority_despite_a_later_term()
    {
        var committed = new LeftDirectory(2) { Commit = 2, Term = 4 }.Puts(2);

        Assert.False(Judge(committed, new LeftDirectory(1).Puts(3)).HasMajority);
    }

    // Two nodes got new disks and bootstrapped again with their old flags. They have connected only to each other, so
    // no surviving member can confirm that their directories are the original ones.
    [Fact]
    public void Freshly_bootstrapped_members_known_only_to_each_other_do_not_form_a_majority()
    {
        var plan = Judge(Bootstrapped(2, met: 3), Bootstrapped(3, met: 2));

        Assert.False(plan.HasMajority);
        var witness = new LeftDirectory(1) { Met = [new PeerNote(new NodeId(2), 2)] }.Puts(2);
        Assert.True(Judge(witness, Bootstrapped(2, met: 3)).HasMajority);

        static LeftDirectory Bootstrapped(uint number, uint met) => new((int)number)
        {
            Identity = new DirectoryIdentity(LeftDirectory.Cluster, new NodeId(number), number, $"n{number}")
            {
                Token = "etcd-cluster",
            },
            Met = [new PeerNote(new NodeId(met), met)],
        };
    }

    [Fact]
    public void Plan_warns_if_the_directory_belongs_to_a_removed_member_or_a_learner()
    {
        var removed = new LeftDirectory(1).Config(2, LeftDirectory.ConfigOf([2, 3], [], removed: [1]));
        var learner = new LeftDirectory(2).Config(3, LeftDirectory.ConfigOf([1, 3], learners: [2], removed: []));

        Assert.Contains(
            "\"n1\" is not a member as of entry 2: later writes are not in its log",
            Judge(removed).Doubts);
        Assert.Contains(
            "\"n2\" is a learner and may lag behind the voters", Judge(learner).Doubts);
    }

    [Fact]
    public void Recovery_rejects_a_directory_from_another_cluster_or_from_no_cluster()
    {
        var own = new LeftDirectory(1).Puts(2);
        var foreign = new LeftDirectory(2) { Identity = new DirectoryIdentity(7, new NodeId(2), 2, "n2") };
        var unconfigured = new LeftDirectory(3) { Identity = new DirectoryIdentity(0, new NodeId(2), 2, "n3") };
        own.On(_files);
        foreign.On(_files);
        unconfigured.On(_files);

        Assert.Equal(
            "/data/n2 belongs to cluster 00000000000000000000000000000007, but /data/n1 belongs to cluster "
            + "00000000000000040000000000000002: logs of different clusters cannot be compared, so leave it out",
            RefusedMade(own, foreign));
        Assert.Equal("/data/n3 does not belong to a cluster: leave it out", RefusedMade(own, unconfigured));
        Assert.StartsWith("/data/n3 does not belong to a cluster, so there is nothing", RefusedMade(unconfigured));
    }

    [Fact]
    public void Recovery_is_rejected_for_a_sole_voter_and_for_an_empty_log()
    {
        var lone = new LeftDirectory(1).Config(2, LeftDirectory.Voters(1));
        var empty = new LeftDirectory(2);
        _files.CreateDirectory("/data");
        DataDirectory.Create(_files, empty.Path, empty.Identity, new DirectoryStart()).Dispose();

        Assert.Equal(
            "/data/n1 belongs to the only voter of its cluster, so quorum is not lost: start it "
            + "normally", Refused(lone));
        Assert.StartsWith("/data/n2 has no log entries", RefusedMade(empty));
    }

    private RecoveryPlan Judge(LeftDirectory own, params LeftDirectory[] others)
    {
        foreach (var left in others.Prepend(own).Where(left => !DataDirectory.Exists(_files, left.Path)))
        {
            left.On(_files);
        }

        return JudgeMade(own, others);
    }

    private RecoveryPlan JudgeMade(LeftDirectory own, params LeftDirectory[] others) =>
        RecoveryPlan.Judge(own.Survey(_files), [.. others.Select(other => other.Survey(_files))]);

    private string Refused(LeftDirectory own, params LeftDirectory[] others) =>
        Assert.Throws<RecoveryRefusedException>(() => Judge(own, others)).Message;

    private string RefusedMade(LeftDirectory own, params LeftDirectory[] others) =>
        Assert.Throws<RecoveryRefusedException>(() => JudgeMade(own, others)).Message;

    private SnapshotDirectory OpenSnapshot(string path)
    {
        using var directory = DataDirectory.Open(_files, path);
        return directory.OpenSnapshots();
    }
}
