using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Server;

namespace Quorate.Benchmarks;

/// <summary>Writes a backup and its increments with the server's encoder, without waiting for intervals.</summary>
internal sealed class SyntheticChain : IApplySink
{
    private const int Keys = 1_000_000, ValueBytes = 256;

    private static readonly NodeId Member = new(1);

    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private ulong _index;

    /// <summary>Returns the path of the backup, which is of an empty store.</summary>
    public string Write(string folder, int increments, int putsEach)
    {
        using var machine = new StateMachine(new StateMachineOptions());
        Apply(machine, new FeatureLevelCommand(FeatureLevels.Latest), stamp: default);
        var backup = new BackupName(Member, Directory: 1, _now, Revision.Empty.Value, IsGzip: false).ToString();
        var changes = Directory.CreateDirectory(Path.Combine(folder, ChangesName.FolderOf(backup))).FullName;
        using var empty = machine.OpenView();
        var parent = Save(folder, backup, BackupStream.Of(empty, default));
        var after = empty.Revision;
        for (var number = 1; number <= increments; number++)
        {
            for (var count = 0; count < putsEach; count++)
            {
                var key = Encoding.ASCII.GetBytes($"k{Random.Shared.Next(Keys):D15}");
                var stamp = new Stamp(_now.ToUnixTimeMilliseconds(), AuthorKind.User, "app"u8);
                Apply(machine, new PutCommand(key, new byte[ValueBytes]), stamp);
            }

            using var view = machine.OpenView();
            var name = new ChangesName(number, _now, Member, view.Revision.Value, IsBase: false, IsGzip: false, null);
            parent = Save(changes, name.ToString(), BackupStream.Of(view, parent, after, default));
            after = view.Revision;
        }

        return Path.Combine(folder, backup);
    }

    void IApplySink.Completed(int ordinal, ApplyResult result) =>
        ArgumentOutOfRangeException.ThrowIfNotEqual(result.Error, ApplyError.None);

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

    private void Apply(StateMachine machine, Command command, in Stamp stamp)
    {
        var payload = CommandCodec.ToBytes(command, default, stamp);
        machine.ApplyBatch([new(new AppliedId(1, ++_index), CommittedKind.Command, payload, WantsResult: true)], this);
    }
}
