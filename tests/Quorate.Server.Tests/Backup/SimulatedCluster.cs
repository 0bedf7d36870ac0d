using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Server.Tests.Backup;

/// <summary>
/// A store whose members save backups and changes at simulated times, with the server's encoder. Every write puts the
/// key "last", so one value identifies a state.
/// </summary>
internal sealed class SimulatedCluster : IApplySink, IDisposable
{
    private readonly StateMachine _machine = new(new StateMachineOptions());
    private readonly Dictionary<int, (string Backup, IncrementParent File, Revision Revision, long Number)> _ends = [];
    private readonly string _folder;
    private readonly uint _id;
    private ulong _index;

    public SimulatedCluster(string folder, uint id)
    {
        (_folder, _id, DirectoryId) = (folder, id, id);
        Apply(new FeatureLevelCommand(FeatureLevels.Latest), default);
    }

    public uint DirectoryId { get; init; }

    public List<(DateTimeOffset Time, long Revision, string Value)> Writes { get; } = [];

    /// <summary>The highest revision in any scheduled file.</summary>
    public long SavedRevision { get; private set; }

    public long Revision => Writes is [.., var last] ? last.Revision : 1;

    public void Put(DateTimeOffset time)
    {
        var value = $"{_id}-{Writes.Count}";
        var stamp = new Stamp(time.ToUnixTimeMilliseconds(), AuthorKind.User, "app"u8);
        Apply(new PutCommand("last"u8.ToArray(), Encoding.ASCII.GetBytes(value)), stamp);
        Writes.Add((time, Revision + 1, value));
    }

    public void Compact(long revision) => Apply(new CompactCommand(revision), default);

    /// <summary>Saves a scheduled backup, and returns its path.</summary>
    public string SaveBackup(int member, DateTimeOffset time)
    {
        using var view = _machine.OpenView();
        var name = new BackupName(new NodeId((ulong)member), DirectoryId, time, view.Revision.Value, IsGzip: false)
            .ToString();
        _ends[member] = (name, Save(_folder, name, BackupStream.Of(view, default)), view.Revision, 0);
        SavedRevision = view.Revision.Value;
        return Path.Combine(_folder, name);
    }

    /// <summary>Saves an increment, or a base if the member has restarted or the store is compacted too far.</summary>
    public string SaveChanges(int member, DateTimeOffset time, bool hasRestarted = false)
    {
        using var view = _machine.OpenView();
        var (backup, parent, after, number) = _ends[member];
        var isBase = hasRestarted || view.CompactRevision > after;
        var name = new ChangesName(
            number + 1, time, new NodeId((ulong)member), view.Revision.Value, isBase, IsGzip: false, KeyId: null);
        var folder = Directory.CreateDirectory(Path.Combine(_folder, ChangesName.FolderOf(backup))).FullName;
        var pieces = isBase ? BackupStream.Of(view, default) : BackupStream.Of(view, parent, after, default);
        _ends[member] = (backup, Save(folder, $"{name}", pieces), view.Revision, name.Number);
        SavedRevision = view.Revision.Value;
        return Path.Combine(folder, $"{name}");
    }

    public string SaveManually(string name)
    {
        using var view = _machine.OpenView();
        Save(_folder, name, BackupStream.Of(view, default));
        return Path.Combine(_folder, name);
    }

    public void Dispose() => _machine.Dispose();

    // A compaction may name a revision that is already compacted.
    void IApplySink.Completed(int ordinal, ApplyResult result)
    {
    }

    private static IncrementParent Save(string folder, string name, IEnumerable<(byte[] Bytes, long)> pieces)
    {
        using var file = File.Create(Path.Combine(folder, name));
        byte[] last = [];
        foreach (var (bytes, _) in pieces)
        {
            file.Write(last = bytes);
        }

        return new IncrementParent(name, Digest: last);
    }

    private void Apply(Command command, in Stamp stamp)
    {
        var payload = CommandCodec.ToBytes(command, default, stamp);
        _machine.ApplyBatch([new(new AppliedId(1, ++_index), CommittedKind.Command, payload, WantsResult: true)], this);
    }
}
