using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Warns about stored list items, and fields of items, that a settings file no longer has. Without <c>--prune</c> they
/// stay, and applications read them as part of the list. They are not deleted, because another file may own them.
/// </summary>
internal static partial class ListLeftovers
{
    private const int ListedMax = 10;

    // With more lists than this, one range is read instead of one for each list.
    private const int SingleReadsMax = 128;

    public static async Task WarnAsync(
        ClientCall call, PairReader reader, ImportSource source, Mvcc.EditRules rules,
        CancellationToken cancellationToken)
    {
        var lists = reader.HoldsSettings ? FindLists(source) : [];
        if (lists.Count == 0)
        {
            return;
        }

        try
        {
            await using var transaction = await call.OpenAsync(
                new() { TimeLimit = Timeout.InfiniteTimeSpan, Label = "import" }, cancellationToken);
            foreach (var range in ChooseReads([.. lists.Keys.Order(StringComparer.Ordinal)]))
            {
                await foreach (var stored in transaction.ScanAsync(range, new() { KeysOnly = true }, cancellationToken))
                {
                    if (stored.Lease.Value == 0 && rules.Selects(stored.Key.Span) && !source.Has(stored.Key.ToArray()))
                    {
                        FindList(lists, Encoding.Latin1.GetString(stored.Key.Span))?.Add(stored.Key);
                    }
                }
            }
        }
        catch (QuorateException e) when (e.Reason is QuorateErrorReason.PermissionDenied
            or QuorateErrorReason.Compacted or QuorateErrorReason.Unsupported)
        {
            var (line, cause) = (lists.Values.Min(list => list.Line), TablePrinter.Printable(e.Message));
            reader.Warn(line, $"stored lists may keep items that the file lacks; they cannot be read: {cause}");
        }

        foreach (var list in lists.Values.Where(list => list.Count > 0).OrderBy(list => list.Line))
        {
            reader.Warn(
                list.Line,
                $"the stored list keeps keys that the file lacks: {string.Join(", ", list.Keys)}"
                + $"{(list.Count > ListedMax ? $" and {list.Count - ListedMax} more" : "")}; remove them with `quorate "
                + "del`, or add --prune --dry-run to preview deleting all keys that the file lacks");
        }
    }

    // A list is identified by the text before its indexes. Keys are decoded as Latin-1, which keeps their byte order.
    // A null or an empty collection may be a list whose last item was removed.
    private static Dictionary<string, Leftovers> FindLists(ImportSource source)
    {
        var lists = new Dictionary<string, Leftovers>();
        var firstItems = source.Empty.Select(empty => (Key: (byte[])[.. empty.Key, .. "/0"u8], empty.Line));
        foreach (var (key, line) in source.Keys.Select(one => (one.Key, (long)one.Line)).Concat(firstItems))
        {
            var text = Encoding.Latin1.GetString(key);
            if (Index().Matches(text, source.PrefixLength).FirstOrDefault(index => index.Value is "0") is { } first)
            {
                lists.TryAdd(text[..first.Index], new Leftovers(line));
            }
        }

        return lists;
    }

    private static Leftovers? FindList(Dictionary<string, Leftovers> lists, string key) =>
        Index().Matches(key).Select(index => lists.GetValueOrDefault(key[..index.Index])).FirstOrDefault(
            list => list is not null);

    // The colon follows the digits in ASCII.
    private static IEnumerable<KeyRange> ChooseReads(string[] lists) =>
        from list in lists.Length > SingleReadsMax ? [lists] : lists.Chunk(1)
        select KeyRange.Between(
            Encoding.Latin1.GetBytes(list.Select(one => $"{one}0").Min(StringComparer.Ordinal)!),
            Encoding.Latin1.GetBytes(list.Select(one => $"{one}:").Max(StringComparer.Ordinal)!));

    // An index as in a/0, .NET's a:0 and a__0, or Spring's a[0].
    [GeneratedRegex(@"(?<=\A|[/:\[]|__)[0-9]+(?=\z|[/:\]]|__)")]
    private static partial Regex Index();

    private sealed class Leftovers(long line)
    {
        public long Line => line;

        public long Count { get; private set; }

        public List<string> Keys { get; } = [];

        public void Add(Bytes key)
        {
            if (++Count <= ListedMax)
            {
                Keys.Add(ImportSource.Quote(key.Span));
            }
        }
    }
}
