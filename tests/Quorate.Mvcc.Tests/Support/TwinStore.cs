using System.Text;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// One version of a key in the reference model. Keys are Latin-1 strings, so their ordinal order is byte order.
/// </summary>
internal sealed record TwinVersion(
    long Mod, int Sub, string Key, string? Value, long Create, long Version);

/// <summary>The expected response: an error, or one line per operation.</summary>
internal sealed record TwinAnswer(ApplyError Error, IReadOnlyList<string> Lines);

/// <summary>
/// A slow but simple reference model of the store: a list of all versions, searched linearly. It follows etcd's API
/// documentation, which is quoted at each rule.
/// </summary>
internal sealed class TwinStore
{
    private readonly List<TwinVersion> _history = [];
    private int _changes;

    public long Revision { get; private set; } = 1;

    public long Compact { get; private set; } = -1;

    /// <summary>The revision that the current command reads at. It includes the command's own changes.</summary>
    public long Visible => _changes > 0 ? Revision + 1 : Revision;

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    public TwinAnswer Apply(Command command)
    {
        _changes = 0;
        var lines = new List<string>();
        var error = command switch
        {
            PutCommand put => JudgePut(put),
            TxnCommand txn => new TwinTxn(this).Judge(txn),
            CompactCommand compact => ApplyCompact(compact),
            _ => ApplyError.None,
        };
        if (error == ApplyError.None)
        {
            lines.AddRange(command switch
            {
                PutCommand put => Put(put),
                DeleteRangeCommand delete => Delete(delete),
                TxnCommand txn => new TwinTxn(this).Run(txn),
                _ => [],
            });
        }

        // etcd's docs: "The revision is incremented with each modification to the key-value store". A command that
        // changes several keys is one modification.
        Revision += _changes > 0 ? 1 : 0;
        return new TwinAnswer(error, lines);
    }

    /// <summary>
    /// Returns all keys at a revision, in order. The newest revision includes the changes that the current command has
    /// made so far.
    /// </summary>
    public SortedDictionary<string, TwinVersion> At(long revision)
    {
        var state = new SortedDictionary<string, TwinVersion>(StringComparer.Ordinal);
        foreach (var version in _history)
        {
            if (version.Mod > revision)
            {
                break;
            }

            if (version.Value is null)
            {
                state.Remove(version.Key);
            }
            else
            {
                state[version.Key] = version;
            }
        }

        return state;
    }

    // "If range_end is not given, the range is defined to contain only the key argument. If range_end is '\0', the
    // range is all keys greater than or equal to the key argument." Else it is "the upper bound [key, range_end)".
    public List<TwinVersion> Range(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd, long revision)
    {
        var from = Text(key);
        var to = Text(rangeEnd);
        return [.. At(revision).Values.Where(version => to switch
        {
            "" => version.Key == from,
            "\0" => string.CompareOrdinal(version.Key, from) >= 0,
            _ => string.CompareOrdinal(version.Key, from) >= 0 && string.CompareOrdinal(version.Key, to) < 0,
        })];
    }

    // etcd's docs: "If ignore_value is set, etcd updates the key using its current value. Returns an error if the key
    // does not exist." The same holds for ignore_lease. This model has no leases, so any put that names a lease fails.
    // In a transaction, KeyNotFound takes precedence over LeaseNotFound.
    public ApplyError JudgePut(PutCommand put, bool inTxn = false)
    {
        var lacksKey = (put.IgnoreValue || put.IgnoreLease) && Find(put.Key) is null;
        return lacksKey && (inTxn || put.Lease == 0) ? ApplyError.KeyNotFound
            : put.Lease != 0 ? ApplyError.LeaseNotFound
            : ApplyError.None;
    }

    // "If prev_kv is set, etcd gets the previous key-value pair before changing it."
    public IEnumerable<string> Put(PutCommand put)
    {
        var before = Find(put.Key);
        var value = put.IgnoreValue && before is not null ? before.Value : Text(put.Value);
        Add(Text(put.Key), value, before?.Create ?? Revision + 1, (before?.Version ?? 0) + 1);
        return ["put", .. put.PrevKv && before is not null ? [TwinQuery.Print(before)] : Array.Empty<string>()];
    }

    // etcd's docs on the response: "deleted is the number of keys deleted by the delete range request."
    public IEnumerable<string> Delete(DeleteRangeCommand delete)
    {
        var gone = Range(delete.Key, delete.RangeEnd, long.MaxValue);
        foreach (var version in gone)
        {
            Add(version.Key, null, 0, 0);
        }

        return [$"deleted {gone.Count}", .. delete.PrevKv ? gone.Select(TwinQuery.Print) : []];
    }

    private TwinVersion? Find(ReadOnlyMemory<byte> key) => Range(key, default, long.MaxValue).SingleOrDefault();

    // Compacting to revision 0 succeeds only as the store's first compaction, while the compact revision is still -1.
    private ApplyError ApplyCompact(CompactCommand compact)
    {
        var revision = compact.Revision ?? Revision;
        if (revision <= Compact)
        {
            return ApplyError.Compacted;
        }

        if (revision > Revision)
        {
            return ApplyError.FutureRevision;
        }

        Compact = revision;
        return ApplyError.None;
    }

    private void Add(string key, string? value, long create, long version) =>
        _history.Add(new TwinVersion(Revision + 1, _changes++, key, value, create, version));
}
