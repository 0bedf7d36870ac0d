using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// A simple reference model of the store, with every version of every key in sorted lists. It applies the committed log
/// and predicts each response.
/// </summary>
internal sealed partial class ModelStore
{
    private readonly SortedDictionary<string, List<KeyVersion>> _keys = new(StringComparer.Ordinal);

    public ulong AppliedIndex { get; private set; }

    public long Revision { get; private set; } = 1;

    public long CompactRevision { get; private set; }

    /// <summary>The history of changes to keys, by revision.</summary>
    public ChangeLog Changes { get; } = new();

    /// <summary>
    /// The number of applied <c>Add</c> operations. <c>Add</c> is a made-up command that stands in for one that a
    /// future feature level might introduce.
    /// </summary>
    public ulong Added { get; private set; }

    /// <summary>The sum of the numbers in the applied <c>Add</c> operations.</summary>
    public ulong Sum { get; private set; }

    /// <summary>
    /// Applies one committed entry. <c>operation</c> is null if the entry did not come from a client.
    /// </summary>
    public ModelAnswer Apply(ulong index, Operation? operation)
    {
        if (index != AppliedIndex + 1)
        {
            throw new SimulatorException($"the model was given entry {index} behind {AppliedIndex}");
        }

        AppliedIndex = index;
        var answer = operation is null ? default : Do(operation);
        return answer with { Revision = Revision };
    }

    /// <summary>What a read of [low, high) sees at this revision.</summary>
    public List<Pair> Range(string low, string high, long revision)
    {
        var found = new List<Pair>();
        foreach (var (key, versions) in _keys)
        {
            if (string.CompareOrdinal(key, high) >= 0)
            {
                break;
            }

            if (string.CompareOrdinal(key, low) >= 0 && NewestAt(versions, revision) is { Value: not null } seen)
            {
                found.Add(seen.Of(key));
            }
        }

        return found;
    }

    private ModelAnswer Do(Operation operation)
    {
        switch (operation.Kind)
        {
            case OperationKind.Put or OperationKind.MultiPut when LacksLease(operation):
                return new ModelAnswer { IsRejected = true };
            case OperationKind.Put or OperationKind.MultiPut:
                Put(operation.Writes, operation.Lease);
                return default;
            case OperationKind.Txn when operation.AtRevision > 0 && !IsReadable(operation.AtRevision):
                return new ModelAnswer { IsRejected = true };
            case OperationKind.Txn:
                var succeeded = operation.Guards.All(Holds);
                Put(succeeded ? operation.Writes : operation.Otherwise, lease: 0);
                return new ModelAnswer { Succeeded = succeeded };
            case OperationKind.Delete:
                return new ModelAnswer { Deleted = Delete(Range(operation.Low, operation.High, Revision)) };
            case OperationKind.Compact:
                var isRejected = operation.AtRevision <= CompactRevision || operation.AtRevision > Revision;
                CompactRevision = isRejected ? CompactRevision : operation.AtRevision;
                return new ModelAnswer { IsRejected = isRejected };
            case OperationKind.Add:
                Added++;
                Sum += (ulong)operation.Id;
                return default;
            case OperationKind.Keyless:
                return default;
            default:
                return DoWithLease(operation);
        }
    }

    private bool IsReadable(long revision) => revision >= CompactRevision && revision <= Revision;

    // A missing key has 0 in all numeric fields, and no value to compare.
    private bool Holds(Guard guard)
    {
        var found = Range(guard.Key, guard.Key + "\0", Revision);
        var (_, value, create, mod, version) = found.Count > 0 ? found[0] : default;
        if (guard.Target == CompareTarget.Value && value is null)
        {
            return false;
        }

        var order = guard.Target switch
        {
            CompareTarget.Value => string.CompareOrdinal(value, guard.Value),
            CompareTarget.CreateRevision => create.CompareTo(guard.Number),
            CompareTarget.ModRevision => mod.CompareTo(guard.Number),
            _ => version.CompareTo(guard.Number),
        };
        return guard.Relation switch
        {
            CompareRelation.Equal => order == 0,
            CompareRelation.Greater => order > 0,
            CompareRelation.Less => order < 0,
            _ => order != 0,
        };
    }

    private void Put(IReadOnlyList<Pair> writes, long lease)
    {
        Change();
        foreach (var (key, value, _, _, _) in writes)
        {
            if (!_keys.TryGetValue(key, out var versions))
            {
                _keys[key] = versions = [];
            }

            var live = versions.Count > 0 && versions[^1].Value is not null ? versions[^1] : (KeyVersion?)null;
            var written = new KeyVersion(
                value, live?.CreateRevision ?? Revision, Revision, (live?.Version ?? 0) + 1, lease);
            versions.Add(written);
            Changes.Add(new KeyChange(IsDelete: false, written.Of(key), live?.Of(key)));
        }
    }

    private long Delete(List<Pair> gone)
    {
        if (gone.Count > 0)
        {
            Change();
        }

        foreach (var pair in gone)
        {
            var end = new KeyVersion(null, 0, Revision, 0, 0);
            _keys[pair.Key].Add(end);
            Changes.Add(new KeyChange(IsDelete: true, end.Of(pair.Key), pair));
        }

        return gone.Count;
    }

    private void Change()
    {
        Revision++;
        Changes.Begin();
    }

    private static KeyVersion? NewestAt(List<KeyVersion> versions, long revision)
    {
        for (var i = versions.Count - 1; i >= 0; i--)
        {
            if (versions[i].ModRevision <= revision)
            {
                return versions[i];
            }
        }

        return null;
    }

    // One version of a key. Value is null if this version is a deletion.
    private readonly record struct KeyVersion(
        string? Value, long CreateRevision, long ModRevision, long Version, long Lease)
    {
        public Pair Of(string key) => new(key, Value ?? "", CreateRevision, ModRevision, Version) { Lease = Lease };
    }
}

/// <summary>The model's result for one entry.</summary>
/// <param name="Revision">The store's revision after the entry was applied.</param>
/// <param name="Deleted">The number of deleted keys.</param>
/// <param name="IsRejected">Whether the store rejected the command.</param>
/// <param name="Succeeded">Whether the conditions of a transaction held.</param>
/// <param name="Ended">The lease that the entry removed, or a lease with id 0 if it removed none.</param>
/// <param name="NotRenewed">For a batch of renewals, the ids of the leases that do not exist.</param>
internal readonly record struct ModelAnswer(
    long Revision, long Deleted, bool IsRejected, bool Succeeded, Lease Ended, long[]? NotRenewed = null);
