using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Backup;

/// <summary>The model of a merge is the ordinary backup from the same view.</summary>
public sealed class IncrementTests : IApplySink, IDisposable
{
    private const long StartMs = 1_800_000_000_000, DayMs = 86_400_000;

    private readonly MemoryFileSystem _files = new();
    private readonly List<IncrementFile> _increments = [];
    private StateMachine _machine = new(new StateMachineOptions());
    private BackupState? _first;
    private Revision _savedRevision;
    private ulong _index;
    private long _nowMs = StartMs;
    private int _fileCount;

    [Fact]
    [Trait("Tier", "Extended")]
    public void Every_merge_equals_the_backup_of_its_view_under_random_commands()
    {
        var merges = 0;
        for (var seed = 0; seed < 25; seed++)
        {
            var random = new Random(seed);
            _machine.Dispose();
            (_machine, _first, _index) = (new StateMachine(new StateMachineOptions()), null, 0);

            // Some chains begin before the cluster has stamps.
            var upgradeAt = random.Next(3) == 0 ? 3 : 0;
            for (var step = 0; step < 20; step++)
            {
                if (step == upgradeAt)
                {
                    Apply(new FeatureLevelCommand(FeatureLevels.Latest));
                }

                for (var count = random.Next(8); count > 0; count--)
                {
                    Apply(step < upgradeAt ? Put($"{random.Next(3)}", "old") : Draw(random), step >= upgradeAt);
                }

                merges += SaveAndCompare($"seed {seed}, step {step}") ? 1 : 0;
            }
        }

        Assert.InRange(merges, 250, 500);
    }

    [Fact]
    public void Clock_correction_also_applies_to_the_times_in_earlier_files()
    {
        Apply(new FeatureLevelCommand(FeatureLevels.Latest));
        Apply(Put("a", "right"), isStamped: true);
        _nowMs += 10 * DayMs;
        Apply(Put("a", "ahead"), isStamped: true);
        SaveAndCompare("base");

        var lastStampMs = _nowMs;
        _nowMs = StartMs + DayMs;
        Apply(new CorrectClockCommand(lastStampMs, _nowMs));
        Apply(Put("a", "corrected"), isStamped: true);

        Assert.True(SaveAndCompare("increment"));
        Assert.All(IncrementFile.Merge(_first!, _increments).Times, one => Assert.True(one.UnixMs <= _nowMs));
    }

    [Fact]
    public void Size_of_an_increment_does_not_depend_on_the_keys_that_did_not_change()
    {
        Apply(new FeatureLevelCommand(FeatureLevels.Latest));
        long[] sizes = [.. new[] { 1, 2000 }.Select(keys =>
        {
            Enumerable.Range(0, keys).ToList().ForEach(key => Apply(Put($"{key}", "value"), isStamped: true));
            var after = RevisionNow();
            Apply(Put("new", "value"), isStamped: true);
            using var view = _machine.OpenView();
            return Store(BackupStream.Of(view, new IncrementParent("x", new byte[32]), after, default)).Length;
        })];

        Assert.Equal(sizes[0], sizes[1]);
        Assert.InRange(sizes[0], 0, 48 << 10);
    }

    [Fact]
    public void Increment_is_not_accepted_as_a_backup()
    {
        using var view = _machine.OpenView();
        var file = Store(BackupStream.Of(view, new IncrementParent("x", new byte[32]), view.Revision, default));

        Assert.Contains("snapshot merge", Assert.Throws<InvalidDataException>(() => new BackupFile(file)).Message);
    }

    public void Dispose() => _machine.Dispose();

    // Random commands often fail, for example on a lease that has ended.
    void IApplySink.Completed(int ordinal, ApplyResult result)
    {
    }

    private Command Draw(Random random)
    {
        var prefix = $"{(char)('a' + random.Next(3))}/";
        var key = $"{prefix}{random.Next(4)}";
        var lease = random.Next(1, 4);
        var revision = Math.Max(1, RevisionNow().Value - random.Next(2, 20));
        return random.Next(40) switch
        {
            < 12 => Put(key, new string('v', random.Next(3) * random.Next(3000))),
            < 16 => Put(key, "leased") with { Lease = lease },
            < 20 => new TxnCommand([], [new TxnOperation.Put(Put(key, "1")), new TxnOperation.Put(Put("z", "2"))], []),
            < 23 => new DeleteRangeCommand(Bytes(key)),
            < 24 => new DeleteRangeCommand(Bytes(prefix), KeyRange.PrefixEnd(Bytes(prefix))),
            < 27 => new LeaseGrantCommand(lease, 60),
            < 28 => new LeaseRevokeCommand(lease),
            < 30 => PolicyCommand.ForPrefix(Bytes(prefix), keepHistorySeconds: random.Next(3) * 5),
            < 33 => new CompactCommand(revision),
            < 34 => new CompactPrefixCommand(Bytes(prefix), revision),
            < 35 => new PurgeCommand(Bytes(key), default),
            < 36 => new ExpireHistoryCommand(_nowMs),
            < 37 => new AuthCommand.AddRole($"role{lease}"),
            < 38 => new AuthCommand.AddUser($"user{lease}", default, NoPassword: true),
            < 39 => new AuthCommand.GrantRole($"user{lease}", "role1"),
            _ => new AuthCommand.DeleteUser($"user{lease}"),
        };
    }

    private void Apply(Command command, bool isStamped = false)
    {
        _nowMs += 500;
        var stamp = isStamped ? new Stamp(_nowMs, AuthorKind.User, "bob"u8) : default;
        var id = new EntryId(new Term(1), new LogIndex(++_index));
        var payload = CommandCodec.ToBytes(command, default, stamp);
        _machine.ApplyBatch([CommittedEntries.Of(id, EntryKind.Command, payload, wantsResult: true)], this);
    }

    private Revision RevisionNow()
    {
        using var view = _machine.OpenView();
        return view.Revision;
    }

    // Returns whether the chain was continued, and not begun again.
    private bool SaveAndCompare(string where)
    {
        using var view = _machine.OpenView();
        var after = _savedRevision;
        _savedRevision = view.Revision;
        if (_first is null || view.CompactRevision > after)
        {
            _first = new BackupFile(Store(BackupStream.Of(view, default))).State;
            _increments.Clear();
            return false;
        }

        _increments.Add(new(Store(BackupStream.Of(view, new IncrementParent("x", new byte[32]), after, default))));
        var merged = IncrementFile.Merge(_first, _increments);

        // The last piece is the SHA-256 of the others.
        var expected = BackupStream.Of(view, default).Last().Bytes;
        using var loaded = merged.ToState().LoadWithoutValues();
        using var outline = loaded.OpenView();
        var actual = BackupStream.Of(outline, merged.ToState(), merged.AppliedIndex, default).Last().Bytes;
        Assert.True(expected.SequenceEqual(actual), $"The merge differs at {where}.");
        return true;
    }

    private IFile Store(IEnumerable<(byte[] Bytes, long Remaining)> pieces)
    {
        _files.CreateDirectory("backups");
        var file = _files.Create(Path.Join("backups", $"{_fileCount++}"));
        foreach (var (bytes, _) in pieces)
        {
            file.Write(file.Length, bytes);
        }

        return file;
    }
}
