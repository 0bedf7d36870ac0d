using System.Buffers;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>
/// Opens a data directory that an earlier release wrote, in the same way as startup. Compares the content with what the
/// original node reported before it was killed.
/// </summary>
internal static class StoredContent
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    public static readonly WalOptions Log = new() { SegmentBytes = 16 * 1024, SegmentsAhead = 1 };

    /// <summary>Copies a fixture's data directories to <c>/data</c>: the named one, or all if none is named.</summary>
    public static T Load<T>(T files, string fixture, string? directory = null)
        where T : IFileSystem
    {
        files.CreateDirectory("/data");
        foreach (var (path, bytes) in StoredFixture.Files(fixture))
        {
            var owner = path.Split('/')[0];
            if (owner != path && (directory is null || owner == directory))
            {
                var folder = $"/data/{path[..path.LastIndexOf('/')]}";
                files.CreateDirectory($"/data/{owner}");
                files.CreateDirectory(folder);
                using var file = files.Create($"/data/{path}");
                file.Write(0, bytes.Span);
                file.Sync();
                files.SyncDirectory(folder);
            }
        }

        return files;
    }

    /// <summary>Checks identity, term, vote, log and state; returns the state as the bytes of a snapshot.</summary>
    public static byte[] Check(IFileSystem files, StoredFixture fixture, string name)
    {
        var node = fixture.Directories[name];
        using var directory = DataDirectory.Open(files, $"/data/{name}");
        using var wal = directory.OpenLog(Log);
        var log = wal.OpenGroup(GroupId.First);
        var identity = directory.Identity;
        Assert.Equal(
            (node.Name, node.ClusterId, node.MemberId, node.DirectoryId),
            (identity.Name, $"{identity.Cluster:x32}", $"{identity.Member.Value:x16}", $"{identity.Directory:x32}"));
        Assert.Equal(EntryId.Zero, directory.LastHeld);
        Assert.DoesNotContain(wal.RecoveryFacts, static fact => $"{fact}".Contains("may be lost", Ordinal));

        var (hardState, last) = (log.Recovered.HardState, log.Recovered.Mark);
        var vote = Array.Find(node.Members, member => member.Name == node.VotedFor)?.Id ?? $"{0:x16}";
        Assert.Equal(
            (node.Term, vote, node.Last), (hardState.Term.Value, $"{hardState.Vote.Value:x16}", last.Index.Value));

        using var machine = NodeStarter.LoadState(
            directory, log, directory.OpenSnapshots(), new StateMachineOptions(), stepBytes: 4096).Machine;
        new LogReplay(machine).ApplyTo(log.Store, new LogIndex(node.HashIndex));
        Assert.Equal((node.Hash, node.Revision), ($"{machine.Hash:x16}", machine.CurrentRevision.Value));
        Assert.Equal(node.CompactRevision, Math.Max(0, machine.CompactRevision.Value));
        using var view = machine.OpenView();
        CheckKeys(view, fixture, node);
        Assert.Equal(fixture.Leases, view.Leases.Leases.Select(lease => new StoredLease(lease.Id, lease.TimeToLive)));
        Assert.Equal(node.Members.Select(member => $"{member}"), MembersOf(view.Members));
        return BytesOf(machine);
    }

    /// <summary>Serializes a state machine as a snapshot.</summary>
    public static byte[] BytesOf(StateMachine machine)
    {
        using var snapshot = machine.BeginSnapshot();
        var bytes = new ArrayBufferWriter<byte>();
        while (snapshot.WriteNext(bytes, 4096))
        {
        }

        return bytes.WrittenSpan.ToArray();
    }

    private static void CheckKeys(ReadView view, StoredFixture fixture, StoredNode node)
    {
        for (var revision = Math.Max(1, node.CompactRevision); revision <= node.Revision; revision++)
        {
            var found = view.Range(new RangeQuery(new byte[] { 0 }, KeyRange.FromKey) { Revision = revision });
            Assert.Equal(
                fixture.KeysAt(revision).Select(change => $"{change}"),
                found.Kvs.Select(kv => new StoredVersion(
                    kv.ModRevision.Value, kv.Key.ToArray(), kv.Value.ToArray(), kv.CreateRevision.Value, kv.Version,
                    kv.Lease).ToString()));
        }
    }

    private static IEnumerable<string> MembersOf(MemberTable table)
    {
        var config = table.ConfigIndex == 0 ? ClusterConfig.Empty : CommittedEntries.ReadConfig(table.ConfigBytes.Span);
        return Roster.Of(config).Members.Select(member => new StoredMember(
            member.Name, $"{member.Id.Value:x16}", [.. member.PeerUrls],
            [.. table.Find(member.Id.Value)?.ClientUrls ?? []],
            config.IsVoter(member.Id) ? "voter" : "learner").ToString());
    }
}
