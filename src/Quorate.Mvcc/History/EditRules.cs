using System.Text;

namespace Quorate.Mvcc;

/// <summary>Decides which keys a bulk edit may change. Revert, copy, move, delete and import share the rules.</summary>
/// <param name="exclude">The keys to leave out.</param>
/// <param name="includesLeased">Whether keys with a lease are edited too.</param>
/// <param name="only">If not null, all other keys are left out.</param>
internal sealed class EditRules(KeySpan[] exclude, bool includesLeased = false, KeySpan[]? only = null)
{
    private readonly SpanSet _excluded = new(exclude);
    private readonly SpanSet? _only = only is null ? null : new(only);

    public static EditRules Default { get; } = new([]);

    public bool IncludesLeased => includesLeased;

    /// <summary>The keys and ranges that the caller has listed.</summary>
    public KeySpan[] Listed { get; } = [.. exclude, .. only ?? []];

    public bool Selects(ReadOnlySpan<byte> key) => Selects(key, key);

    /// <summary>Whether a key is copied. The caller may list it by either name.</summary>
    public bool Selects(ReadOnlySpan<byte> source, ReadOnlySpan<byte> destination) =>
        !_excluded.Contains(source) && !_excluded.Contains(destination)
        && (_only is null || _only.Contains(source) || _only.Contains(destination));

    /// <summary>The selected parts of a span, in key order.</summary>
    public IEnumerable<KeySpan> Select(KeySpan keys) =>
        (_only?.Intersect(keys) ?? [keys]).SelectMany(_excluded.SubtractFrom);

    /// <summary>Returns why a key belongs to a running program and must not change, or null if it may.</summary>
    /// <param name="key">The key.</param>
    /// <param name="lease">The lease that the key has or would get; 0 if there is none.</param>
    /// <param name="isMembership">Recognizes the keys of membership tables; null if there are none.</param>
    public SkipReason? Check(ReadOnlySpan<byte> key, long lease, Func<ReadOnlySpan<byte>, bool>? isMembership)
    {
        if (lease != 0 && !includesLeased)
        {
            return SkipReason.Leased;
        }

        return isMembership?.Invoke(key) == true ? SkipReason.Membership : null;
    }

    /// <summary>Finds a listed span outside the keys of an edit. It has no effect, so it is probably a typo.</summary>
    public KeySpan? FindStray(params KeySpan[] scope) => Listed
        .Where(span => !scope.Any(keys => keys.Overlaps(span.Key.Span, span.RangeEnd.Span)))
        .Select(static span => (KeySpan?)span).FirstOrDefault();

    /// <summary>Encodes the rules uniquely. The default rules are encoded as no bytes.</summary>
    public byte[] Identify() => Listed.Length == 0 && !includesLeased ? [] :
    [
        .. Encoding.UTF8.GetBytes(FormattableString.Invariant($"rules {includesLeased} {_excluded.Ranges.Count}\n")),
        .. _excluded.Ranges.Concat(_only?.Ranges ?? [])
            .SelectMany(static span => HistoryToken.Identify($"{span.RangeEnd.Length}", span.Key, span.RangeEnd)),
    ];
}
