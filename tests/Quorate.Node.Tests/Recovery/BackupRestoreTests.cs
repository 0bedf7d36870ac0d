using Quorate.Mvcc;
using Quorate.Node.Tests.Peer;
using Quorate.Node.Tests.Stored;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Recovery;

public sealed class BackupRestoreTests
{
    private static readonly MemberOptions Member = new() { Name = "n1", DataDirectory = "/n1", InitialCluster = [] };

    // The compaction at revision 5 discards the first version of "a", and both the put and the delete of "b".
    private static readonly StateImport Backup = new(
        new Revision(7), new Revision(5),
        [Put("a", 2, version: 1), Put("b", 3, version: 1), Delete("b", 4), Put("a", 5, version: 2), Put("a", 6, 3)],
        [], Hash: 1);

    [Fact]
    public void Restore_writes_a_checkpoint_with_the_versions_that_compaction_has_kept()
    {
        var files = new MemoryFileSystem();

        var cluster = BackupRestore.Run(Backup, Member, files, new TestRandom(1));

        using var directory = DataDirectory.Open(files, Member.DataDirectory);
        var survey = DirectorySurvey.Read(directory);
        using var restored = LogReplay.Load(directory, survey.Last.Index);
        using var expected = Backup.Load(new StateMachineOptions());
        new LogReplay(expected).Apply(survey.Last, EntryKind.ConfigChange, survey.Config.Config.ToBytes());
        Assert.Equal(StoredContent.BytesOf(expected), StoredContent.BytesOf(restored));
        var versionBytes = StoreCost.Of(new PutCommand("a"u8.ToArray(), new byte[sizeof(long)]));
        Assert.Equal((1, 2 * versionBytes, 1), (restored.Stats.Segments, restored.Stats.KeptBytes, cluster.Keys));
    }

    [Fact]
    public void Restore_leaves_no_file_if_the_last_record_of_the_backup_is_invalid()
    {
        var disk = new CrashingFileSystem();
        var invalid = Backup with { Versions = [.. Backup.Versions, Put("a", 7, version: 0)] };
        var deleteWithValue = Delete("a", 7) with { Kv = Delete("a", 7).Kv with { Value = new byte[1] } };

        Assert.Throws<StateFormatException>(() => BackupRestore.Run(invalid, Member, disk, new TestRandom(1)));
        Assert.Throws<StateFormatException>(
            () => BackupRestore.Run(Backup with { Versions = [deleteWithValue] }, Member, disk, new TestRandom(1)));

        Assert.Empty(disk.Paths);
    }

    [Fact]
    public void Restore_that_fails_while_copying_values_leaves_no_segment_file_and_can_be_retried()
    {
        var (files, passes) = (new MemoryFileSystem(), 0);
        var failing = Backup with
        {
            Versions = Backup.Versions.Select(version => version.Kv.ModRevision.Value == 6 && ++passes == 2
                ? throw new StorageException("backup.db", "It cannot be read.", inner: null)
                : version),
        };

        Assert.Throws<StorageException>(() => BackupRestore.Run(failing, Member, files, new TestRandom(1)));

        Assert.Empty(files.List("/n1/snapshots"));
        Assert.Equal(1, BackupRestore.Run(Backup, Member, files, new TestRandom(1)).Keys);
    }

    private static KeyVersion Put(string key, long revision, long version) => new(
        Delete(key, revision).Kv with
        {
            Value = BitConverter.GetBytes(revision),
            CreateRevision = new Revision(key == "a" ? 2 : 3),
            Version = version,
        },
        SubRevision: 0, IsDelete: false);

    private static KeyVersion Delete(string key, long revision) => new(
        new KeyValue { Key = new[] { (byte)key[0] }, ModRevision = new Revision(revision) }, SubRevision: 0,
        IsDelete: true);
}
