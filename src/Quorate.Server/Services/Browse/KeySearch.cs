using System.Buffers;
using System.Text;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Finds the keys that contain a text. One call examines a limited number of keys and bytes.</summary>
internal sealed class KeySearch : IRangeSink
{
    private const long EntriesMax = 100_000, BytesMax = 16 << 20;

    private readonly List<KeySummary> _found = [];
    private readonly ReadView _view;
    private readonly string _text;
    private readonly bool _inValues;
    private readonly int _limit;
    private long _keys;
    private long _bytes;

    private KeySearch(ReadView view, string text, bool inValues, int limit) =>
        (_view, _text, _inValues, _limit) = (view, text, inValues, limit);

    ValueUse IRangeSink.Values => _inValues ? ValueUse.Bytes : ValueUse.None;

    /// <summary>Reads one page.</summary>
    public static KeyPage Read(ReadView view, SpanSet readable, PageQuery query, string text, bool inValues)
    {
        var search = new KeySearch(view, text, inValues, query.Limit);
        var cursor = new KeyScanner(view, readable, EntriesMax).Scan(query.Rest, search);
        return new KeyPage(view.Revision, [], search._found, cursor) { Count = new(search._keys, IsExact: true) };
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        if (_found.Count == _limit || _bytes >= BytesMax)
        {
            return false;
        }

        if (Matches(kv.Key) || (_inValues && Matches(kv.Value)))
        {
            _found.Add(_inValues ? KeySummary.Of(kv) : KeySummary.Read(_view, kv.Key));
        }

        if (++_keys % 1024 == 0)
        {
            ReadPacing.Yield();
        }

        return true;
    }

    private bool Matches(ReadOnlySpan<byte> bytes)
    {
        _bytes += bytes.Length;
        var chars = ArrayPool<char>.Shared.Rent(bytes.Length);
        var matches = chars.AsSpan(0, Encoding.UTF8.GetChars(bytes, chars))
            .Contains(_text, StringComparison.OrdinalIgnoreCase);
        ArrayPool<char>.Shared.Return(chars);
        return matches;
    }
}
