using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;
using static Quorate.Mvcc.Tests.TransactionStore;

namespace Quorate.Mvcc.Tests;

/// <summary>Edits in parts against a model, with interruptions and concurrent writes.</summary>
public sealed class EditPartTests : IDisposable
{
    private const int Keys = 3 * EditPart.KeysMax;

    private readonly StoreDriver _store = new(new StateMachineOptions());

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("undo", 1)]
    [InlineData("revert", 2)]
    [InlineData("copy", 3)]
    [InlineData("move", 4)]
    public void Edit_that_starts_over_at_random_ends_like_the_model(string kind, int seed)
    {
        var random = new Random(seed);
        Run(new FeatureLevelCommand(8));
        Fill(i => Put($"a/{i}", $"{random.Next(9)}"));
        var original = Read("a/");
        var overwritten = Enumerable.Range(Keys / 2, Keys).Where(_ => random.Next(2) == 0);
        var mistake = Run(new CommitCommand
        {
            Removes = [new(Bytes("a/2"), Bytes("a/9"))],
            Puts = [.. overwritten.Select(i => Put($"a/{i}", "x"))],
        });
        var changed = Read("a/");
        KeyEdit edit = kind switch
        {
            "undo" => new KeyEdit.Undo(mistake),
            "revert" => new KeyEdit.Revert(new(Bytes("a/"), Bytes("a0")), StorePoint.AtRevision(mistake - 1)),
            _ => new KeyEdit.Copy(Bytes("a/"), Bytes("b/"), IsPrefix: true, IsMove: kind == "move", Overwrites: false),
        };

        // Each run writes only one of its parts, in any order, until none is left.
        var runs = 0;
        for (var parts = Preview(edit); parts.Count > 0; parts = Preview(edit))
        {
            Run(new CommitCommand { Puts = [Put($"other/{runs++}", "1")] });
            Assert.Null(Apply(parts[random.Next(parts.Count)]));
        }

        Assert.InRange(runs, 2, 10);
        Assert.Equal(kind switch { "copy" => changed, "move" => [], _ => original }, Read("a/"));
        Assert.Equal(edit is KeyEdit.Copy ? changed : [], Read("b/"));
    }

    [Fact]
    public void Write_after_the_preview_fails_only_its_own_part()
    {
        Run(new FeatureLevelCommand(8));
        var filled = Fill(i => Put($"a/{i:D5}", "1"));
        Run(new CommitCommand { Removes = [new(Bytes("a/"), Bytes("a0"))] });
        var parts = Preview(new KeyEdit.Revert(new(Bytes("a/"), Bytes("a0")), StorePoint.AtRevision(filled)));

        Run(new CommitCommand { Puts = [Put($"a/{EditPart.KeysMax:D5}-new", "2")] });

        Assert.Equal([null, HistoryError.ChangedSincePreview, null], parts.Select(Apply));
        Assert.Equal((2 * EditPart.KeysMax) + 1, Read("a/").Count);
    }

    [Fact]
    public void Cursor_of_another_edit_is_rejected()
    {
        Run(new FeatureLevelCommand(8));
        var filled = Fill(i => Put($"a/{i}", "1"));
        var second = Preview(new KeyEdit.Undo(filled))[1].Edit;

        var other = new KeyEdit.Undo(filled, new(Bytes("a/1"), Bytes("a/2"))) { Cursor = second.Cursor };

        Assert.Equal(HistoryError.InvalidCursor, Apply((other, [])));
    }

    private long Fill(Func<int, PutCommand> put) =>
        Run(new CommitCommand { Puts = [.. Enumerable.Range(0, Keys).Select(put)] });

    // Returns the parts that would write.
    private List<(KeyEdit Edit, byte[] Token)> Preview(KeyEdit edit)
    {
        List<(KeyEdit, byte[])> parts = [];
        byte[] cursor = [];
        do
        {
            using var view = _store.State.OpenView();
            var part = edit with { Cursor = cursor };
            var plan = EditPlan.Create(view, part, nowMs: 0);
            if (plan.Fault?.Error == HistoryError.NoSource)
            {
                return [];
            }

            Assert.Null(plan.Fault);
            Assert.InRange(plan.Changes.Pairs.Count, 0, EditPart.KeysMax + 1);
            parts.AddRange(plan.Changes.Pairs.Count > 0 ? [(part, plan.Preview)] : []);
            cursor = EditPart.CursorAfter(part, plan.Preview);
        }
        while (cursor.Length > 0);

        return parts;
    }

    private HistoryError? Apply((KeyEdit Edit, byte[] Token) part)
    {
        using var view = _store.State.OpenView();
        var plan = EditPlan.Create(view, part.Edit, nowMs: 0, part.Token);
        if (plan.ToCommit() is { } commit)
        {
            Run(commit);
        }

        return plan.Fault?.Error;
    }

    private List<string> Read(string prefix)
    {
        using var view = _store.State.OpenView();
        var found = view.Range(new RangeQuery(Bytes(prefix), KeyRange.PrefixEnd(Bytes(prefix).Span))).Kvs;
        return [.. found.Select(kv => $"{Text(kv.Key[prefix.Length..])}={Text(kv.Value)}")];

        static string Text(ReadOnlyMemory<byte> bytes) => Encoding.ASCII.GetString(bytes.Span);
    }

    private long Run(Command command)
    {
        _store.Gather(CommittedKind.Command, CommandCodec.ToBytes(command));
        _store.Flush();
        Assert.Equal(ApplyError.None, _store.Results[^1].Error);
        return _store.Results[^1].Revision.Value;
    }
}
