using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>What <c>get</c> reads, on the command line and in the shell.</summary>
/// <param name="Get">The keys and the etcdctl-compatible options.</param>
/// <param name="Pattern">The pattern of <c>--match</c>, if any.</param>
/// <param name="Point">The point of <c>--at</c>, if any.</param>
internal sealed record GetRequest(Op.Get Get, KeyPattern? Pattern, HistoryPoint? Point)
{
    // The most keys that are printed as a single table. Larger results are printed in parts as they arrive.
    private const int TableKeysMax = 1_000;
    private const int PartKeysMax = 100;

    /// <summary>Reads and prints the keys, and returns their number.</summary>
    public Task<long> RunAsync(ClientCall call, ResponsePrinter printer, CancellationToken cancellationToken) =>
        (Pattern, Point) switch
        {
            (not null, _) => PrintMatchesAsync(call, Pattern, Get.Options!, Point, printer, cancellationToken),
            (null, { } past) => PrintAtAsync(call, Get, past, printer, cancellationToken),
            _ => PrintAsync(call, Get, printer, cancellationToken),
        };

    /// <summary>Explains on a terminal that nothing was found.</summary>
    public Task ReportMissingAsync(ClientCall call, CancellationToken cancellationToken)
    {
        if (!call.Context.OutputIsTerminal || call.Form is OutputFormat.Json or OutputFormat.Fields)
        {
            return Task.CompletedTask;
        }

        var key = Get.Keys == KeyRange.All ? Bytes.Empty : Get.Keys.Key;
        return (Pattern, Point) switch
        {
            (not null, _) => call.Context.Error.WriteLineAsync("no key matches the pattern"),
            (null, not null) => call.Context.Error.WriteLineAsync("key not found at that point"),
            _ => KeyHints.PrintMissingAsync(call, key, Get.Options!, cancellationToken),
        };
    }

    // Returns how many keys the range holds.
    private static async Task<long> PrintAsync(
        ClientCall call, Op.Get get, ResponsePrinter printer, CancellationToken cancellationToken)
    {
        var options = get.Options!;
        if (IsShort(get.Keys, options))
        {
            var whole = await call.AskAsync(
                client => client.Kv.GetAsync(get.Keys, options, cancellationToken), cancellationToken);
            await LookUpTtlsAsync(whole.KeyValues);
            printer.Print(whole);
            return whole.Count;
        }

        // Get the count and the revision first, then stream the keys at that revision.
        var range = await call.AskAsync(
            client => client.Kv.GetAsync(
                get.Keys, options with { CountOnly = true, Limit = 0 }, cancellationToken),
            cancellationToken);
        printer.BeginKeys(range.Header);
        var pinned = options.Revision > 0 ? options : options with { Revision = range.Header.Revision };
        var keys = call.StreamAsync(
            client => client.Kv.ScanAsync(get.Keys, pinned, cancellationToken), cancellationToken);
        await foreach (var part in keys.Chunk(call.WantsTable ? TableKeysMax : PartKeysMax))
        {
            await LookUpTtlsAsync(part);
            printer.PrintKeys(part);
        }

        printer.EndKeys(range.Count, more: options.Limit > 0 && options.Limit < range.Count);
        return range.Count;

        // A past version has no TTL.
        Task LookUpTtlsAsync(IReadOnlyList<KeyValue> found) =>
            options.Revision > 0 ? Task.CompletedTask : printer.LookUpTtlsAsync(found, cancellationToken);
    }

    private static async Task<long> PrintAtAsync(
        ClientCall call, Op.Get get, HistoryPoint point, ResponsePrinter printer, CancellationToken cancellationToken)
    {
        var options = get.Options!;
        var keysOnly = options.KeysOnly || options.CountOnly;
        var past = await call.AskAsync(
            client => client.History.GetAtAsync(get.Keys, point, keysOnly, cancellationToken), cancellationToken);
        var limit = options.CountOnly ? 0 : options.Limit > 0 ? options.Limit : long.MaxValue;
        var printsCount = options.CountOnly || call.Form is OutputFormat.Json or OutputFormat.Fields;
        var count = 0L;
        printer.BeginKeys(past.Header);
        await foreach (var part in past.KeyValues.Chunk(call.WantsTable ? TableKeysMax : PartKeysMax))
        {
            printer.PrintKeys(part[..(int)Math.Clamp(limit - count, 0, part.Length)]);
            count += part.Length;
            if (count >= limit && !printsCount)
            {
                break;
            }
        }

        printer.EndKeys(count, more: !options.CountOnly && count > limit);
        return count;
    }

    // Returns how many keys were printed or counted. The server does not count the matches beyond the limit.
    private static async Task<long> PrintMatchesAsync(
        ClientCall call, KeyPattern pattern, GetOptions options, HistoryPoint? point, ResponsePrinter printer,
        CancellationToken cancellationToken)
    {
        if (options.Order != SortOrder.None)
        {
            throw CommandException.Usage($"{MatchOption.Name} returns keys in ascending order, and cannot be sorted");
        }

        // Read one key beyond the limit, to find out whether there are more.
        var hasLimit = options is { CountOnly: false, Limit: > 0 and < long.MaxValue };
        var limit = hasLimit ? options.Limit : long.MaxValue;
        var reading = options with
        {
            CountOnly = false,
            KeysOnly = options.KeysOnly || options.CountOnly,
            Limit = hasLimit ? limit + 1 : 0,
        };
        var (key, end) = KeyBounds.RangeOf(pattern);
        var read = await FilteredRead.BeginAsync(call, new KeyRange(key, end), reading, point, cancellationToken);
        var count = 0L;
        printer.BeginKeys(read.Header);
        var matches = read.FindAsync(pattern, cancellationToken);
        await foreach (var part in matches.Chunk(call.WantsTable ? TableKeysMax : PartKeysMax))
        {
            var shown = options.CountOnly ? [] : part[..(int)Math.Min(limit - count, part.Length)];
            if (point is null && options.Revision <= 0)
            {
                await printer.LookUpTtlsAsync(shown, cancellationToken);
            }

            printer.PrintKeys(shown);
            count += part.Length;
            if (count > limit)
            {
                break;
            }
        }

        printer.EndKeys(Math.Min(count, limit), more: count > limit);
        return Math.Min(count, limit);
    }

    // Whether to read with one request instead of a stream. True if the result is small. Also true if it must be sorted
    // or filtered, because streams support neither.
    private static bool IsShort(KeyRange keys, GetOptions options) =>
        keys.IsOneKey || options.CountOnly || options.Order != SortOrder.None
        || options.Limit is > 0 and <= PartKeysMax
        || options is not { MinModRevision: 0, MaxModRevision: 0, MinCreateRevision: 0, MaxCreateRevision: 0 };
}
