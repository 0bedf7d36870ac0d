using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Salvage;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Backup;

/// <summary>Backups include each revision's time and author, the policies, and the history they retain.</summary>
public sealed class BackupExtrasTests : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly RealFileSystem _files = new();

    private string Data => Path.Join(_temp.Path, "data");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Policies_and_key_history_are_restored_from_a_normal_or_a_salvaged_backup(bool salvages)
    {
        using var run = Write("app/", compacts: true);
        using var saved = run.State.Machine.OpenView();
        using var bytes = new MemoryStream();
        BackupStream.Write(bytes, saved, run.State, keepsUncertain: false);

        using var restored = Restore(salvages ? bytes.ToArray() : Encode(BucketsOf(saved)), file => file.ToState());

        using var view = restored.OpenView();
        Assert.Equal(["2 app/a=1", "4 app/a=2", "5 app/a=", "6 tmp=2", "7 tmp=3"], History(view));
        Assert.Equal(2, BucketsOf(saved).Single(static bucket => bucket.Name == "key").Entries.Count());
        Assert.Equal(Stamps(saved), Stamps(view));
        Assert.All(Stamps(view), static stamp => Assert.Equal(AuthorKind.User, stamp.Kind));
        Assert.Equal(saved.Root.LastStampMs, view.Root.LastStampMs);
        Assert.All(StampList.Read(view), static one => Assert.Equal(1u, one.Changes));
        Assert.Equal(6, view.Leases.Leases.Single().GrantRevision);
        Assert.Equal(3600, view.Root.Tables.Policies.Prefixes.Single().KeepHistorySeconds);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restore_that_bumps_the_revision_keeps_old_versions_covered_by_a_retention_policy(bool compacts)
    {
        using var run = Write("app/", compacts);
        using var saved = run.State.Machine.OpenView();

        using var restored = Restore(Encode(BucketsOf(saved)), file => file.ToState().BumpTo(new Revision(100)));

        using var view = restored.OpenView();
        Assert.Equal(["2 app/a=1", "4 app/a=2", "5 app/a=", "7 tmp=3"], History(view));
    }

    [Theory]
    [InlineData("", 1, "2 app/a=1")]
    [InlineData("app/", 6, "7 tmp=3")]
    public void Restore_can_go_back_as_far_as_the_backup_has_the_history_of_every_key(
        string prefix, long oldest, string next)
    {
        using var run = Write(prefix, compacts: true);
        using var saved = run.State.Machine.OpenView();

        using var restored = Restore(
            Encode(BucketsOf(saved)), file => file.State.ToState(file.State.OldestRevision.Next));

        using var view = restored.OpenView();
        Assert.Equal((oldest + 1, next), (view.Revision.Value, History(view).Last()));
        Assert.Equal(Stamps(view).Last().UnixMs, view.Root.LastStampMs);
    }

    [Theory]
    [InlineData("key", "00000000000000085f000000000000000074", "0a03746d70")]
    [InlineData("meta", "7363686564756c6564436f6d70616374526576", "00000000000000075f0000000000000000")]
    public void Restore_drops_policies_and_revision_timestamps_if_etcd_modified_the_backup(
        string bucket, string key, string value)
    {
        using var run = Write("app/", compacts: true);
        using var saved = run.State.Machine.OpenView();

        using var restored = Restore(Change(saved, bucket, key, value), file => file.ToState());

        using var view = restored.OpenView();
        Assert.Equal((0, 0), (view.Root.LastStampMs, view.Root.Tables.Policies.Rows));
        Assert.All(History(view), static line => Assert.Contains("tmp", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("quorate", "32", "")]
    [InlineData("quorate-stamps", "01", "0000000000000009ff")]
    [InlineData("quorate-floors", "01", "00")]
    [InlineData("quorate-policies", "01", "")]
    public void Restore_fails_if_a_backup_entry_is_damaged_or_has_a_newer_format(
        string bucket, string key, string value)
    {
        using var run = Write("app/", compacts: true);
        using var saved = run.State.Machine.OpenView();

        var error = Xunit.Record.Exception(() => Restore(Change(saved, bucket, key, value), file => file.ToState()));

        Assert.True(error is InvalidDataException or StateFormatException, $"{error}");
    }

    public void Dispose() => _temp.Dispose();

    private static BoltBucket[] BucketsOf(ReadView view) =>
        BackupSchema.BucketsOf(view, isOutline: false, CancellationToken.None);

    private static byte[] Encode(IEnumerable<BoltBucket> buckets) =>
        [.. new BoltWriter(buckets).Write().SelectMany(static pages => pages)];

    private static byte[] Change(ReadView view, string name, string key, string value) => Encode(
        BucketsOf(view).Select(bucket => bucket.Name != name ? bucket : new BoltBucket(name, bucket.Entries
            .Where(entry => Convert.ToHexStringLower(entry.Key.Span) != key)
            .Append(new BoltEntry(Convert.FromHexString(key), Convert.FromHexString(value))))));

    private static IEnumerable<RevisionStamp> Stamps(ReadView view) =>
        StampList.Read(view).Select(static one => Stamp.Read(one.Stamp.Span).Copy());

    private static IEnumerable<string> History(ReadView view) => view
        .ReadVersions(static (_, _) => true, VersionSet.All).Select(static one => one.Version.Kv)
        .Select(static kv => $"{kv.ModRevision} {DamagedDisk.Text(kv.Key)}={DamagedDisk.Text(kv.Value)}");

    private SalvageRun Write(string keptPrefix, bool compacts)
    {
        new StoppedNode(_files, Data)
            .Write(PolicyCommand.ForPrefix(Bytes(keptPrefix), keepHistorySeconds: 3600))
            .Write(Put("app/a", "1"), Put("tmp", "1"), Put("app/a", "2"), new DeleteRangeCommand(Bytes("app/a")))
            .Write(compacts ? [Put("tmp", "2"), new CompactCommand(6)] : [Put("tmp", "2")])
            .Checkpoint().Write(new LeaseGrantCommand(9, 60), Put("tmp", "3")).Stop();
        return new SalvageRun(_files, Data, null);
    }

    private StateMachine Restore(byte[] backup, Func<BackupFile, StateImport> choose)
    {
        using var file = _files.Create(Path.Join(_temp.Path, "backup"));
        file.Write(0, backup);
        var state = choose(new BackupFile(file));
        using var outline = state.LoadWithoutValues();
        using var loader = new StateLoader(new StateMachineOptions());
        state.WriteSnapshot(outline, loader.Feed);
        return loader.Complete();
    }
}
