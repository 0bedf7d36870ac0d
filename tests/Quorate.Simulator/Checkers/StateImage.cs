using System.Buffers;
using System.Collections;
using System.Reflection;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// A text dump of everything in a state machine that must be equal on all members at one log index. It includes the
/// data that is rebuilt when a snapshot is loaded: the key index, the links between versions of a key, sizes, and the
/// indexes of leases, request ids, compaction pins and range reservations. Tables are read by reflection, so a new
/// table or field is included automatically. To exclude a local cache, mark its field as not serialized.
/// </summary>
internal sealed class StateImage : IChangeSink
{
    private const int ShownBytesMax = 24;
    private readonly List<string> _lines = [];

    private StateImage()
    {
    }

    /// <summary>The last log index in the image.</summary>
    public ulong Index { get; private init; }

    /// <summary>Reads a state machine. Nothing may be applied to it meanwhile.</summary>
    public static StateImage Of(StateMachine machine)
    {
        using var view = machine.OpenView();
        var (image, root) = (new StateImage { Index = view.Applied.Index }, view.Root);
        image._lines.Add($"{machine} level={root.FeatureLevel} {root.Limits}");
        image._lines.Add($"keys={view.Stats.Keys} live bytes={view.Stats.LiveBytes} kept={view.Stats.KeptBytes}");
        image.AddKeys(view, view.Revision);
        image.AddKeys(view, view.CompactRevision);
        view.ReadChanges(Math.Max(1, view.CompactRevision.Value), image, out _);
        image.Add("keys by lease", machine.Table.Leased);
        for (var at = 0; at < root.Tables.Count; at++)
        {
            image._lines.Add($"{root.Tables[at].Name} has {root.Tables[at].Rows} rows");
            image.Add(root.Tables[at].Name, root.Tables[at]);
        }

        return image;
    }

    /// <summary>Writes a snapshot of a state machine, loads it, and reads the result.</summary>
    public static StateImage OfRebuilt(StateMachine machine)
    {
        using var snapshot = machine.BeginSnapshot();
        using var loader = new StateLoader(machine.Options);
        var bytes = new ArrayBufferWriter<byte>();
        while (snapshot.WriteNext(bytes, bytesMax: 64 * 1024))
        {
            loader.Feed(bytes.WrittenSpan);
            bytes.ResetWrittenCount();
        }

        using var rebuilt = loader.Complete();
        return Of(rebuilt);
    }

    /// <summary>The first line in which another image differs, or null if the two are equal.</summary>
    public string? FindDifference(StateImage other)
    {
        var at = _lines.Zip(other._lines).TakeWhile(static pair => pair.First == pair.Second).Count();
        return at == _lines.Count && at == other._lines.Count
            ? null
            : $"'{_lines.ElementAtOrDefault(at)}' instead of '{other._lines.ElementAtOrDefault(at)}'";
    }

    bool IChangeSink.TryTake(in StoredChange change)
    {
        _lines.Add($"{(change.IsDelete ? "delete" : "put")} {Show(change.Kv)}");
        if (change.HasBefore)
        {
            _lines.Add($"previous {Show(change.Before)}");
        }

        return true;
    }

    private static string Show(in StoredKeyValue kv) =>
        $"{Show(kv.Key)}={Show(kv.Value)} {kv.CreateRevision}/{kv.ModRevision}/{kv.Version} lease {kv.Lease}";

    private static string Show(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= ShownBytesMax)
        {
            return $"0x{Convert.ToHexString(bytes)}";
        }

        var hash = default(HashCode);
        hash.AddBytes(bytes);
        return $"({bytes.Length} bytes, {hash.ToHashCode():x8})";
    }

    private static bool IsCache(FieldInfo field) => field.IsDefined(typeof(NonSerializedAttribute));

    private void AddKeys(ReadView view, Revision revision)
    {
        var all = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = Math.Max(1, revision.Value) };
        _lines.AddRange(view.Range(all).Kvs.Select(kv => $"at {revision}: {Show(StoredKeyValue.Of(kv))}"));
    }

    private void Add(string path, object? value)
    {
        switch (value)
        {
            case byte[] bytes:
                _lines.Add($"{path} = {Show(bytes)}");
                break;
            case ReadOnlyMemory<byte> bytes:
                _lines.Add($"{path} = {Show(bytes.Span)}");
                break;
            case null or IConvertible or IFormattable:
                _lines.Add($"{path} = {value}");
                break;
            case RequestRows rows:
                // The page boundaries depend on the order of earlier changes, like the shape of any tree.
                Add($"{path} by age", rows.All);
                Add($"{path} by id", rows.AllById);
                break;
            case IDictionary map:
                foreach (var key in map.Keys.Cast<object>().OrderBy(static key => key as IComparable ?? $"{key}"))
                {
                    Add($"{path}[{key}]", map[key]);
                }

                break;
            case IEnumerable items:
                foreach (var (at, item) in items.Cast<object>().Index())
                {
                    Add($"{path}[{at}]", item);
                }

                break;
            default:
                const BindingFlags All = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
                foreach (var field in value.GetType().GetFields(All).Where(static field => !IsCache(field)))
                {
                    Add($"{path}.{field.Name}", field.GetValue(value));
                }

                break;
        }
    }
}
