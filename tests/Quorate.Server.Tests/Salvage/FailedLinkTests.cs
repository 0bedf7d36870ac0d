using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.Salvage;

/// <summary>A hard link that fails must leave nothing that startup or salvage could mistake for values.</summary>
public sealed class FailedLinkTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("quorate-link-").FullName;

    [Fact]
    public void Failed_link_is_logged_and_removed_and_only_repeated_failures_disable_linking()
    {
        var (folder, wal) = (Path.Join(_root, "snapshots"), Path.Join(_root, "wal"));
        File.WriteAllText(wal, "");
        var snapshots = SnapshotDirectory.Open(new RealFileSystem(), folder, default);
        var (store, failures) = (new SegmentStore(snapshots), 0UL);

        while (store.CanLink && ++failures < 10)
        {
            File.WriteAllText(SegmentLink.ValuesPathOf(Path.Join(folder, SnapshotFormat.SegmentNameOf(failures))), "");
            Assert.Null(store.TryLink(failures, new ValueLink(0, wal, 0, 0, static (_, _) => { })));
            Assert.IsType<StorageFact.ValuesCopied>(Assert.Single(snapshots.TakeFacts()));
        }

        Assert.Empty(Directory.GetFiles(folder));
        Assert.Equal(LinuxFiles.IsSupported ? 3UL : 0, failures);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
