using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>Tests exactly which data is lost with each kind of damage.</summary>
public sealed class SalvageTests
{
    private readonly MemoryFileSystem _files = new();
    private readonly StoppedNode _node;
    private readonly DamagedDisk _disk;

    public SalvageTests() => (_node, _disk) = (new StoppedNode(_files, Root), new DamagedDisk(_files));

    [Fact]
    public void Value_that_is_damaged_in_a_segment_file_is_salvaged_from_the_wal()
    {
        _node.Write(Put("a", "precious")).Checkpoint(isOnlyCopy: false).Stop();

        var (report, history) = _disk.Erase(".seg", "precious").Salvage();

        Assert.Equal(["a=precious"], Current(history));
        Assert.Equal((1, 0), (report.Damage.Count, report.Lost.Count));
    }

    [Fact]
    public void Values_that_are_damaged_in_different_checkpoints_are_all_salvaged()
    {
        _node.Write(Put("a", "precious"), Put("b", "priceless"), Put("c", new string('x', 3000))).Checkpoint();
        _node.Write(Put("c", "1"), new CompactCommand()).Checkpoint(isOnlyCopy: false, rewrites: true).Stop();
        var copies = _disk.Paths.Where(static path => Path.GetExtension(path) == ".seg")
            .Where(path => _disk.Read(path).AsSpan().IndexOf("precious"u8) >= 0).ToList();
        Assert.Equal(2, copies.Count);

        var (report, history) = _disk.Erase(copies[0], "precious").Erase(copies[1], "priceless").Salvage();

        Assert.Equal(["a=precious", "b=priceless", "c=1"], Current(history));
        Assert.Equal((2, 0), (report.Damage.Count, report.Lost.Count));
    }

    [Theory]
    [InlineData(CompareRelation.Equal, "precious", "b=2 c=1", "")]
    [InlineData(CompareRelation.Equal, "other", "b=1 c=1", "")]
    [InlineData(CompareRelation.Greater, "other", "c=1", "b")]
    public void Salvage_marks_a_txn_write_uncertain_if_its_compare_needs_the_bytes_of_a_damaged_value(
        CompareRelation relation, string operand, string kept, string uncertain)
    {
        _node.Write(Put("a", "old"), Put("a", "precious"), Put("b", "1"), Put("c", "1")).Checkpoint();
        _node.Write(PutIf("a", relation, operand, Put("b", "2"))).Stop();

        var (report, history) = _disk.Erase(".seg", "precious").Salvage();

        Assert.Equal((kept, uncertain), (string.Join(' ', Current(history)), UncertainKeys(report)));
    }

    [Fact]
    public void Salvage_marks_keys_as_uncertain_if_a_lost_log_entry_could_have_affected_them()
    {
        _node.Write(
            Put("a", "old"), Put("a", "precious"), Put("b", "1"), Put("c", "1"),
            PutIf("a", CompareRelation.Equal, "old", Put("c", "never written"))).Stop();

        var (report, history) = _disk.Erase(".wal", "precious").Salvage();

        Assert.Equal(["b=1"], Current(history));
        Assert.Equal("a c", UncertainKeys(report));
        Assert.StartsWith("log entry 4 is lost", Assert.Single(report.Gaps), StringComparison.Ordinal);
        Assert.Contains("a=old", Current(_disk.Salvage(keepsUncertain: true).History));
    }

    [Fact]
    public void Overwritten_log_entry_is_not_applied_even_if_its_replacement_is_lost()
    {
        _node.WriteUncommitted(Put("a", "uncommitted")).Write(Put("a", "precious")).Write(Put("b", "1")).Stop();

        var (report, history) = _disk.Erase(".wal", "precious", wholePage: true).Salvage();

        Assert.Equal(["b=1"], Current(history));
        Assert.Single(report.Gaps);
    }

    [Fact]
    public void Missing_first_wal_file_is_reported_as_damage()
    {
        _node.Write(Put("a", "1")).Write(Put("b", new string('x', 9000))).Stop();
        _disk.Replace(_disk.Paths.First(static path => Path.GetExtension(path) == ".wal"), content: null);

        Assert.StartsWith("neither a snapshot nor the WAL", Assert.Single(_disk.Salvage().Report.Damage).What);
    }

    [Fact]
    public void Torn_last_write_is_dropped_and_the_data_is_reported_as_intact()
    {
        _node.Write(Put("a", "1")).Write(Put("a", "unacknowledged")).Stop(seals: false);

        var (report, history) = _disk.Erase(".wal", "unacknowledged").Salvage();

        Assert.Equal(["a=1"], Current(history));
        Assert.Equal((true, 1), (report.Intact, report.Notes.Count));
    }

    [Theory]
    [InlineData(false, "d=1", "a b c")]
    [InlineData(true, "a=1 d=1", "b c")]
    public void Salvage_marks_keys_older_than_a_damaged_segment_as_uncertain_unless_a_compaction_followed(
        bool compacts, string kept, string uncertain)
    {
        _node.Write(Put("a", "1")).Checkpoint();
        _node.Write(Put("b", "1"), Put("precious", "lost value"), Put("c", "1")).Checkpoint();
        _node.Write([.. compacts ? new[] { new CompactCommand() } : [], Put("d", "1")]).Checkpoint().Stop();

        var (report, history) = _disk.Erase(".seg", "precious").Erase(".seg", "lost value").Salvage();

        Assert.Equal((kept, uncertain), (string.Join(' ', Current(history)), UncertainKeys(report)));
        Assert.Equal(["a=1", "b=1", "c=1", "d=1"], Current(_disk.Salvage(keepsUncertain: true).History));
    }

    [Fact]
    public void Keys_are_salvaged_from_segments_when_the_checkpoint_file_is_damaged()
    {
        _node.Write(new LeaseGrantCommand(5, 60), Put("a", "1") with { Lease = 5 }, Put("b", "1")).Checkpoint();
        var truth = _node.Write(Put("b", "2")).Checkpoint().Write(Put("c", "1") with { Lease = 5 }).Stop();

        var (report, history) = _disk.Erase(".snap", "QRMCHKP1").Salvage(keepsUncertain: true);

        Assert.Equal(Current(truth), Current(history));
        Assert.Equal("a b", UncertainKeys(report));
        Assert.Contains("AUTHENTICATION", Assert.Single(report.Gaps), StringComparison.Ordinal);
    }

    [Fact]
    public void Salvage_can_read_the_files_that_a_member_set_aside_when_it_found_damage()
    {
        _node.Write(Put("a", "1")).Checkpoint().Stop();
        using (var directory = DataDirectory.Open(_files, Root))
        {
            var held = new LogRemains(default, new EntryId(new Term(2), new LogIndex(11)), Config: null);
            directory.BeginAgain(held, new DamageException(Root, 0, "rot"), new() { SegmentBytes = 64 << 10 });
        }

        var current = _disk.Salvage().Report;

        Assert.False(current.Intact);
        Assert.Contains("--generation 1", Assert.Single(current.Notes), StringComparison.Ordinal);
        Assert.Equal(["a=1"], Current(_disk.Salvage(generation: 1).History));
    }

    [Fact]
    public void Delete_that_replaces_a_damaged_value_is_not_attributed_to_its_writer()
    {
        _node.Write(Put("a", "old"), Put("a", "precious"), Put("b", "1")).Checkpoint().Stop();

        _disk.Erase(".seg", "precious").Salvage();

        Assert.Equal("User System User", _disk.Authors);
    }

    [Fact]
    public void Changes_that_result_from_a_lost_log_entry_are_not_attributed_to_a_user()
    {
        _node.Write(Put("a", "old"), Put("a", "precious"), PutIf("a", CompareRelation.Equal, "old", Put("c", "1")));
        _node.Stop();

        _disk.Erase(".wal", "precious").Salvage();

        Assert.Equal("User System System", _disk.Authors);
    }

    private static string UncertainKeys(SalvageReport report) =>
        string.Join(' ', report.Uncertain.Select(static key => Text(key.Key)));
}
