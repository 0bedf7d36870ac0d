using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>A WAL on its own disk, with real symbolic links.</summary>
public sealed class WalVolumeTests : IDisposable
{
    private static readonly DirectoryIdentity First = new(1, new NodeId(7), 2, "n1");
    private static readonly DirectoryIdentity Second = First with { Cluster = 2 };
    private static readonly WalOptions Options = new() { SegmentBytes = 16_384 };
    private readonly string _root = Directory.CreateTempSubdirectory("quorate-volume-").FullName;
    private readonly RealFileSystem _files;
    private int _syncsLeft = int.MaxValue;

    public WalVolumeTests() => _files = new(path =>
    {
        if (_syncsLeft-- <= 0)
        {
            throw new IOException($"Failed to sync {path}.");
        }
    });

    private string Data => Path.Join(_root, "data");

    private string Fast => Path.Join(_root, "fast");

    private string Other => Path.Join(_root, "other");

    [TheoryNeeding(Needs.Unix)]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_generation_stays_on_the_volume(bool isLinkedByOperator)
    {
        Directory.CreateDirectory(Path.Join(Fast, "lost+found"));
        if (isLinkedByOperator)
        {
            Directory.CreateSymbolicLink(Path.Join(Directory.CreateDirectory(Data).FullName, "wal"), Fast);
        }

        using var directory = Create(Data, First, isLinkedByOperator ? null : Fast);
        Assert.Equal(["."], LogFolders());
        File.WriteAllText(Path.Join(Fast, "notes"), "");

        directory.BeginAgain(new LogRemains(default, EntryId.Zero, null), new DamageException("", 0, ""), Options);
        Assert.Equal([".", "wal-2"], LogFolders());

        directory.RemoveDamaged();
        directory.TakeOver(2, First.Member, "n1", Options);
        Assert.Equal([".lock", "lost+found", "notes", "wal-3"], _files.List(Fast));
        Assert.Equal(["identity", "lock", "snapshots-3", "wal", "wal-3"], _files.List(Data));
        Assert.True(directory.HasWalIn(Fast));
        directory.OpenLog(Options).Dispose();
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void Missing_volume_is_an_error_until_it_is_back(int generation, bool leavesEmptyFolder)
    {
        Make(generation);
        Directory.Move(Fast, Other);
        var empty = leavesEmptyFolder ? Directory.CreateDirectory(Fast) : null;

        using (var directory = DataDirectory.OpenUnchanged(_files, Data))
        {
            var fault = Assert.Throws<StorageException>(() => directory.OpenLog(Options));
            Assert.Contains($"a link to {Fast}). Mount", fault.Message);
        }

        empty?.Delete();
        Directory.Move(Other, Fast);
        ExpectLog(Data);
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData(1)]
    [InlineData(2)]
    public void New_member_does_not_take_over_a_used_volume(int generation)
    {
        Make(generation);
        using (var directory = DataDirectory.Open(_files, Data))
        using (var wal = directory.OpenLog(Options))
        {
            while (wal.PumpBackground())
            {
            }
        }

        Assert.Throws<IdentityException>(() => Create(Other, Second, Fast));
        Directory.CreateSymbolicLink(Path.Join(Other, "wal"), Fast);
        Assert.Throws<DamageException>(() => Create(Other, Second, folder: null));
        File.WriteAllText(Path.Join(Other, "unfinished"), "");
        Assert.Throws<IdentityException>(() => Create(Other, Second, folder: null));

        ExpectLog(Data);
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData(1)]
    [InlineData(2)]
    public void Old_directory_does_not_delete_the_log_of_the_next_user_of_its_volume(int generation)
    {
        Make(generation);
        Directory.Delete(Fast, recursive: true);
        Create(Other, First with { Directory = 9 }, Fast).Dispose();

        using (var old = DataDirectory.OpenUnchanged(_files, Data))
        {
            Assert.Throws<IdentityException>(() => old.TakeOver(3, First.Member, "n1", Options));
        }

        ExpectLog(Other);
    }

    [FactNeeding(Needs.Unix)]
    public void Copy_of_the_directory_cannot_use_the_volume_at_the_same_time()
    {
        using var running = Create(Data, First, Fast);
        Directory.CreateSymbolicLink(Path.Join(Directory.CreateDirectory(Other).FullName, "wal"), Fast);
        File.Copy(Path.Join(Data, "identity"), Path.Join(Other, "identity"));

        Assert.Contains("in use", Assert.Throws<IdentityException>(() => DataDirectory.Open(_files, Other)).Message);
    }

    [FactNeeding(Needs.Unix)]
    public void Log_that_is_also_linked_under_an_old_name_is_not_deleted()
    {
        using (var directory = Create(Data, First, folder: null))
        {
            directory.TakeOver(2, First.Member, "n1", Options);
        }

        Directory.Move(Path.Join(Data, "wal-2"), Fast);
        Directory.CreateSymbolicLink(Path.Join(Data, "wal"), Fast);
        Directory.CreateSymbolicLink(Path.Join(Data, "wal-2"), Fast);

        ExpectLog(Data);
    }

    [FactNeeding(Needs.Unix)]
    public void Creation_and_identity_changes_can_be_interrupted_at_every_directory_sync()
    {
        for (var (syncs, failed) = (0, true); failed; syncs++)
        {
            _syncsLeft = syncs;
            _ = Record.Exception(() => Make(generation: 3));
            (failed, _syncsLeft) = (_syncsLeft < 0, int.MaxValue);

            using (var directory =
                DataDirectory.Exists(_files, Data) ? DataDirectory.Open(_files, Data) : Create(Data, First, Fast))
            {
                directory.OpenLog(Options).Dispose();
                directory.TakeOver(9, First.Member, "n1", Options);
                Assert.Equal([".lock", Path.GetFileName(directory.WalPath)], _files.List(Fast));
            }

            Directory.Delete(Data, recursive: true);
            Directory.Delete(Fast, recursive: true);
        }
    }

    [FactNeeding(Needs.Unix)]
    public void Link_at_snapshots_is_rejected_instead_of_removed()
    {
        Directory.CreateDirectory(Data);
        Directory.CreateSymbolicLink(Path.Join(Data, "snapshots"), Directory.CreateDirectory(Fast).FullName);

        Assert.Throws<IdentityException>(() => Create(Data, First, folder: null));
    }

    [FactNeeding(Needs.Linux)]
    public void Mount_point_is_distinguished_from_a_folder() => Assert.Equal(
        (true, true, false),
        (MountPoints.IsAt("/proc"), MountPoints.AreSeparate("/proc", _root), MountPoints.IsAt(_root)));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private DataDirectory Create(string path, DirectoryIdentity identity, string? folder) =>
        DataDirectory.Create(_files, path, identity, new DirectoryStart { Log = Options, WalDirectory = folder });

    private void Make(int generation)
    {
        using var directory = Create(Data, First, Fast);
        for (var next = 2u; next <= generation; next++)
        {
            directory.TakeOver(next, First.Member, "n1", Options);
        }
    }

    private void ExpectLog(string path)
    {
        using var directory = DataDirectory.Open(_files, path);
        using var wal = directory.OpenLog(Options);
        Assert.Empty(wal.RecoveryFacts.OfType<StorageFact.UnknownFile>());
        Assert.InRange(directory.MeasureBytes(), Options.SegmentBytes, long.MaxValue);
    }

    private IEnumerable<string> LogFolders() => Directory.GetFiles(Fast, "*.wal", SearchOption.AllDirectories)
        .Select(file => Path.GetRelativePath(Fast, Path.GetDirectoryName(file)!)).Distinct().Order();
}
