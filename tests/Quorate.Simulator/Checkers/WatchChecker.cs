using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// Checks one watcher against the model, across reconnects. It must receive each change in its range once, in order and
/// in whole revisions, and a progress notification only after all earlier changes.
/// </summary>
internal sealed class WatchChecker(ModelStore model, string low, string high)
{
    private const string Name = "Watch";

    /// <summary>The next expected revision; 0 until the start revision is known.</summary>
    public long Next { get; set; }

    /// <summary>Whether puts are filtered out.</summary>
    public bool NoPuts { get; init; }

    /// <summary>Whether deletes are filtered out.</summary>
    public bool NoDeletes { get; init; }

    /// <summary>Whether events include the key's previous version, like etcd's <c>prev_kv</c>.</summary>
    public bool WithBefore { get; init; }

    /// <summary>The query that resumes the watch.</summary>
    public WatchQuery Query => new(OperationBook.Bytes(low), high == low + "\0" ? default : OperationBook.Bytes(high))
    {
        From = Next,
        NoPuts = NoPuts,
        NoDeletes = NoDeletes,
        WithBefore = WithBefore,
    };

    /// <summary>Whether the watcher has reached the model's revision.</summary>
    public bool HasHeardAll => Next > model.Revision;

    /// <summary>
    /// Checks that a batch holds exactly the events that the watcher has yet to receive, up to revision <c>upTo</c>.
    /// </summary>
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

    /// <summary>Checks a progress notification.</summary>
    public void Reached(long revision)
    {
        foreach (var untold in model.Changes.Between(Next, revision))
        {
            Demand(!Wants(untold), $"was told that it had heard all up to {revision}, and not of {untold}");
        }

        Next = Math.Max(Next, revision + 1);
    }

    /// <summary>Handles cancellation by compaction. The watcher resumes at the oldest remaining revision.</summary>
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

        // An event may lack the key's previous version if that version was compacted or the watcher did not ask for it.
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
