using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>A key that a client plans to write or delete, and its lease in the store or the source, or 0.</summary>
internal readonly record struct PlannedKey(ReadOnlyMemory<byte> Key, long Lease);

/// <summary>Applies the rules of an <see cref="EditPlan"/> to an import, whose values only the client has.</summary>
internal static class KeyClassifier
{
    /// <summary>Returns the keys that must stay unchanged, in the given order.</summary>
    /// <param name="keys">The keys to write or delete.</param>
    /// <param name="includesLeased">Whether keys with a lease are edited too.</param>
    /// <param name="view">The store, if the caller has it.</param>
    public static List<EditSkip> FindSkipped(IReadOnlyList<PlannedKey> keys, bool includesLeased, ReadView? view)
    {
        // As in a copy, the source may have a membership table that the destination lacks.
        var tables = new SpanSet(keys.Select(static one => OrleansKeys.FindVersionOf(one.Key.Span)).OfType<KeySpan>());
        Func<ReadOnlySpan<byte>, bool> isMembership =
            key => tables.Contains(key) || OrleansKeys.IsMembership(key, view);
        var rules = new EditRules([], includesLeased);
        return
        [
            .. from one in keys
               let reason = rules.Check(one.Key.Span, one.Lease, isMembership)
               where reason is not null
               select new EditSkip(one.Key, reason.Value, one.Lease),
        ];
    }
}
