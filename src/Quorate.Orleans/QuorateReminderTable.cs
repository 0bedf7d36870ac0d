using System.Text;
using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>Stores reminders in the order of their grain's hash, so that a silo reads only its own ranges.</summary>
internal sealed class QuorateReminderTable(ProviderStore store) : IReminderTable
{
    private const int UpsertAttemptsMax = 100;

    private static readonly GetOptions Page = new() { Limit = 1000 };

    private readonly string _prefix = store.Prefix + ProviderKeys.Reminders;

    public Task StartAsync(CancellationToken cancellationToken) => store.WaitUntilAvailableAsync(cancellationToken);

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        var response = await store.GetAsync(KeyOf(grainId, reminderName), cancellationToken).ConfigureAwait(false);
        return response.First is { } stored ? Parse(stored) : null;
    }

    public Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) =>
        ReadAsync([KeyRange.Prefix(KeyOf(grainId, ""))], cancellationToken);

    // The range is (begin, end] on a ring. Equal bounds mean the whole ring.
    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) => ReadAsync(
        begin < end
            ? [KeyRange.Between(After(begin), After(end))]
            : [KeyRange.Between(After(begin), KeyRange.Prefix(_prefix).End), KeyRange.Between(_prefix, After(end))],
        cancellationToken);

    // An upsert ignores the entry's ETag. The write still requires that the key is unchanged since this method read it,
    // so that a request that timed out and arrives late cannot overwrite a newer schedule.
    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        var key = KeyOf(entry.GrainId, entry.ReminderName);
        var put = ProviderStore.PutJson(key, new Schedule(entry.StartAt, entry.Period));
        for (var attempt = 0; attempt < UpsertAttemptsMax; attempt++)
        {
            var current = (await store.GetAsync(key, cancellationToken).ConfigureAwait(false)).First;
            var unchanged = current is null ? Compare.Missing(key) : Compare.Unchanged(current);
            if (await store.TryWriteAsync([unchanged], [put], cancellationToken).ConfigureAwait(false) is { } etag)
            {
                return etag;
            }
        }

        throw new ReminderException($"Too many concurrent updates of the reminder in the Quorate key '{key}'. Retry.");
    }

    public async Task<bool> RemoveRow(
        GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        var key = KeyOf(grainId, reminderName);
        return await store
            .TryWriteAsync([Compare.Exists(key), ETag.Matches(key, eTag)], [new Op.Delete(key)], cancellationToken)
            .ConfigureAwait(false) is not null;
    }

    public Task TestOnlyClearTable() => store.DeletePrefixAsync(_prefix, default);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        ReadRow(grainId, reminderName, default);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, default);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, default);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, default);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, default);

    private static ReminderEntry Parse(KeyValue stored)
    {
        var schedule = ProviderStore.ReadJson<Schedule>(stored);
        var names = Array.ConvertAll(stored.Key.ToString().Split('/')[^3..], KeySegment.Unescape);
        return new ReminderEntry
        {
            GrainId = new GrainId(new GrainType(names[0]), new IdSpan(names[1])),
            ReminderName = Encoding.UTF8.GetString(names[2]),
            StartAt = schedule.StartAt,
            Period = schedule.Period,
            ETag = ETag.Of(stored.ModRevision),
        };
    }

    // Reads the ranges page by page. The pages may come from different revisions, which is safe because reminders are
    // independent of each other.
    private async Task<ReminderTableData> ReadAsync(KeyRange[] ranges, CancellationToken cancellationToken)
    {
        var entries = new List<ReminderEntry>();
        var pending = new Queue<KeyRange>(ranges);
        while (pending.TryDequeue(out var range))
        {
            var page = await store.GetAsync(range, Page, cancellationToken).ConfigureAwait(false);
            entries.AddRange(page.KeyValues.Select(Parse));
            if (page.More)
            {
                pending.Enqueue(range with { Key = (byte[])[.. page.KeyValues[^1].Key.Span, 0] });
            }
        }

        return new ReminderTableData(entries);
    }

    private Bytes After(uint hash) => KeyRange.Prefix($"{_prefix}{hash:x8}/").End;

    private string KeyOf(GrainId grainId, string reminderName) =>
        $"{_prefix}{grainId.GetUniformHashCode():x8}/{KeySegment.Escape(grainId)}/{KeySegment.Escape(reminderName)}";

    private sealed record Schedule(DateTime StartAt, TimeSpan Period);
}
