using Quorate.Client;
using Shared;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>A scan, a folder listing or a read by pattern, at one revision, which may be in the past.</summary>
internal sealed class FilteredRead
{
    private readonly ClientCall _call;
    private readonly GetOptions _options;

    // The whole range, if only the history service can read it: a retention policy has kept it below the compact
    // revision. That service has no filters, so they are applied here.
    private readonly IAsyncEnumerable<KeyValue>? _kept;

    private FilteredRead(ClientCall call, AnswerHeader header, GetOptions options, IAsyncEnumerable<KeyValue>? kept)
    {
        _call = call;
        Header = header;
        _options = options;
        _kept = kept;
    }

    public AnswerHeader Header { get; }

    /// <summary>The revision that is read.</summary>
    public long Revision => _options.Revision;

    /// <summary>Chooses the revision at which a range is read.</summary>
    public static async Task<FilteredRead> BeginAsync(
        ClientCall call, KeyRange keys, GetOptions options, HistoryPoint? point, CancellationToken cancellationToken)
    {
        var past = point is { Revision: null } ? await ReadHistoryAsync() : null;
        var revision = past?.Revision ?? point?.Revision ?? options.Revision;
        try
        {
            var isStale = options.IsStaleAllowed;
            var probe = new GetOptions { CountOnly = true, Revision = revision, IsStaleAllowed = isStale };
            var (header, _, _, _) = await call.AskAsync(
                client => client.Kv.GetAsync(keys.Key, probe, cancellationToken), cancellationToken);
            return new(call, header, options with { Revision = revision > 0 ? revision : header.Revision }, kept: null);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.Compacted && point is not null)
        {
            past ??= await ReadHistoryAsync();
            return new(call, past.Header, options with { Revision = past.Revision }, past.KeyValues);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.PermissionDenied)
        {
            // This error names only the first key. The range is denied too, and its error names what the user needs.
            await call.AskAsync(
                client => client.Kv.GetAsync(keys, new() { CountOnly = true }, cancellationToken), cancellationToken);
            throw;
        }

        Task<GetAtAnswer> ReadHistoryAsync() => call.AskAsync(
            client => client.History.GetAtAsync(keys, point!.Value, options.KeysOnly, cancellationToken),
            cancellationToken);
    }

    /// <summary>All keys of the range.</summary>
    public IAsyncEnumerable<KeyValue> ScanAsync(KeyRange keys, CancellationToken cancellationToken) =>
        _kept ?? _call.StreamAsync(client => client.Kv.ScanAsync(keys, _options, cancellationToken), cancellationToken);

    /// <summary>The keys and folders directly below the prefix of the range.</summary>
    public IAsyncEnumerable<ListEntry> ListAsync(Bytes prefix, CancellationToken cancellationToken) => _kept is null
        ? _call.StreamAsync(client => client.Kv.ListAsync(prefix, _options, cancellationToken), cancellationToken)
        : CombineFoldersAsync(_kept, KeyFolders.DepthBelow(prefix.Span));

    /// <summary>The keys that match the pattern of the range. There may be more than the limit.</summary>
    public IAsyncEnumerable<KeyValue> FindAsync(KeyPattern pattern, CancellationToken cancellationToken) =>
        _kept?.Where(one => pattern.Matches(one.Key.Span)) ?? _call.StreamAsync(
            client => client.Kv.FindAsync(pattern.Text, _options, cancellationToken), cancellationToken);

    private static async IAsyncEnumerable<ListEntry> CombineFoldersAsync(IAsyncEnumerable<KeyValue> keys, int depth)
    {
        ListEntry? last = null;
        await foreach (var one in keys)
        {
            Bytes folder = KeyFolders.FolderOf(one.Key.Span, depth);
            var entry = new ListEntry(folder.IsEmpty ? one.Key : folder, IsFolder: !folder.IsEmpty);
            if (entry != last)
            {
                yield return entry;
            }

            last = entry;
        }
    }
}
