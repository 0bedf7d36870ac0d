using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// One watcher, on whichever machines it was: it is told each change of its range once, in order, whole revisions at a
/// time, and a mark only once it was told all before it. All that it is told stands in the one log by revision.
/// </summary>
internal sealed class WatchChecker(ModelStore model, string low, string high)
{
    private const string Name = "Watch";

    /// <summary>The first revision of which it has not heard; 0 before it knows where it begins.</summary>
    public long Next { get; set; }

    /// <summary>Leaves out writes.</summary>
    public bool NoPuts { get; init; }

    /// <summary>Leaves out deletes.</summary>
    public bool NoDeletes { get; init; }

    /// <summary>Is told the version before each change.</summary>
    public bool WithBefore { get; init; }

    /// <summary>What it asks of the next machine.</summary>
    public WatchQuery Query => new(OperationBook.Bytes(low), high == low + "\0" ? default : OperationBook.Bytes(high))
    {
        From = Next, NoPuts = NoPuts, NoDeletes = NoDeletes, WithBefore = WithBefore,
    };

    /// <summary>Whether it has heard of everything there is.</summary>
    public bool HasHeardAll => Next > model.Revision;

    /// <summary>It was told all changes of whole revisions, up to one.</summary>
    public void Changed(IReadOnlyList<WatchEvent> changes, long upTo)
    {
        Demand(upTo <= model.Revision, $"hears of revision {upTo}; {model.Revision} is the newest that is committed");
        var at = 0;
        foreach (var expected in model.Changes.Between(Next, upTo))
        {
            if (Wants(expected))
            {
                Demand(at < changes.Count, $"hears up to {upTo}, and not of {expected}");
                DemandSame(expected, changes[at++]);
            }
        }

        Demand(at == changes.Count, $"hears more up to {upTo} than there was: {changes.Count} changes, not {at}");
        Next = upTo + 1;
    }

    /// <summary>It was told that it had heard of everything up to a revision.</summary>
    public void Reached(long revision)
    {
        foreach (var untold in model.Changes.Between(Next, revision))
        {
            Demand(!Wants(untold), $"was told that it had heard all up to {revision}, and not of {untold}");
        }

        Next = Math.Max(Next, revision + 1);
    }

    /// <summary>It was told that its history is given up. It goes on with what is left.</summary>
    public void Compacted(long oldest)
    {
        Demand(Next < oldest && oldest <= model.CompactRevision,
            $"is told that history begins at {oldest}; committed is {model.CompactRevision}");
        Next = oldest;
    }

    public override string ToString() => $"a watcher of [{low}, {high.Replace('\0', '~')}) from {Next}";

    private bool Wants(in KeyChange change) => !(change.IsDelete ? NoDeletes : NoPuts)
        && string.CompareOrdinal(change.Kv.Key, low) >= 0 && string.CompareOrdinal(change.Kv.Key, high) < 0;

    private void DemandSame(in KeyChange expected, WatchEvent told)
    {
        var kv = OperationBook.PairOf(told.Kv);
        Demand(told.IsDelete == expected.IsDelete && kv == expected.Kv,
            $"hears of {new KeyChange(told.IsDelete, kv, null)}, not of {expected}");

        // What stood before the compact revision may be gone, and not everybody asks.
        var before = told.Before is { } shown ? OperationBook.PairOf(shown) : (Pair?)null;
        var mayLack = !WithBefore || kv.ModRevision <= model.CompactRevision;
        Demand(before == expected.Before || (before is null && mayLack),
            $"hears that {before} stood before {expected}, not {expected.Before}");
    }

    private void Demand(
        bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Because because)
    {
        if (!condition)
        {
            throw new CheckerException(Name, $"{this} {because.ToString()}");
        }
    }
}
