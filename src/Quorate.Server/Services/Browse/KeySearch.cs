using System.Buffers;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Finds the keys that contain a text. One call examines a limited number of keys and bytes.</summary>
/// <param name="Text">Its case is ignored.</param>
/// <param name="InValues">Whether to search values too. For a deleted key, that is its last value.</param>
/// <param name="WithDeleted">Whether to include the keys whose deletion is still in the history.</param>
internal sealed record KeySearch(string Text, bool InValues = false, bool WithDeleted = false)
{
    private const long BytesMax = 16 << 20;
    private const int VisitsPerYield = 1024;

    /// <summary>The most keys that one page visits, including deleted ones.</summary>
    public int VisitsMax { get; init; } = 100_000;

    /// <summary>If it is set, a key must match it instead of containing the text. Values are still searched.</summary>
    public KeyPattern? Pattern { get; init; }

    /// <summary>Reads one page.</summary>
    public KeyPage Read(ReadView view, SpanSet readable, PageQuery query)
    {
        using var values = new ValueReader(view.Segments);
        List<KeySummary> found = [];
        var visits = 0;
        var examined = 0;
        var bytes = 0L;
        var previous = ReadOnlySpan<byte>.Empty;
        byte[]? cursor = null;
        foreach (var latest in readable.Intersect(query.Rest).SelectMany(view.History.Keys))
        {
            var isPageFull = found.Count == query.Limit || visits == VisitsMax || bytes >= BytesMax;
            if (isPageFull)
            {
                // The cursor is the shortest prefix of this key that sorts after the previous key.
                cursor = latest.Key[..(latest.Key.CommonPrefixLength(previous) + 1)].ToArray();
                break;
            }

            if (WithDeleted || !latest.IsDelete)
            {
                examined++;
                bytes += latest.Key.Length;
                var isMatch = Pattern?.Matches(latest.Key) ?? Contains(latest.Key);
                if (!isMatch && InValues)
                {
                    var value = LastValue(latest, values);
                    bytes += value.Length;
                    isMatch = Contains(value);
                }

                if (isMatch)
                {
                    // Summarizing a match reads its value, so that counts toward the limit too.
                    bytes += latest.ValueLength;
                    found.Add(KeySummary.Of(latest.Show(values), latest.IsDelete));
                }
            }

            previous = latest.Key;
            visits++;
            if (visits % VisitsPerYield == 0)
            {
                // Give up the CPU briefly, so that a long search does not delay lease renewals.
                ReadPacing.Yield();
            }
        }

        return new KeyPage(view.Revision, [], found, cursor) { Count = new(examined, IsExact: true) };
    }

    private static ReadOnlySpan<byte> LastValue(KeptVersion latest, ValueReader values) =>
        (latest.IsDelete ? latest.Before : latest) is { } live ? live.Show(values).Value : [];

    private bool Contains(ReadOnlySpan<byte> bytes)
    {
        var chars = ArrayPool<char>.Shared.Rent(bytes.Length);
        var matches = chars.AsSpan(0, Encoding.UTF8.GetChars(bytes, chars))
            .Contains(Text, StringComparison.OrdinalIgnoreCase);
        ArrayPool<char>.Shared.Return(chars);
        return matches;
    }
}
