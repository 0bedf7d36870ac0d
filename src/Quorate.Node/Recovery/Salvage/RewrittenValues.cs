using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Finds an intact copy of a damaged value in another checkpoint. A value has two copies if its segment was rewritten
/// between two checkpoints that are both still on disk.
/// </summary>
/// <param name="source">The data directory that is being salvaged.</param>
/// <param name="store">Opens its segment files.</param>
/// <param name="roots">Its readable checkpoints.</param>
internal sealed class RewrittenValues(SalvageSource source, IRecordStore store, IReadOnlyList<CheckpointRoot> roots)
{
    private Dictionary<ValueId, (SegmentInfo Segment, int Offset)>? _intact;

    /// <summary>Returns the verified value, or null if there is no intact copy.</summary>
    public byte[]? FindCopy(ValueId value)
    {
        _intact ??= ListIntactValues();
        if (!_intact.TryGetValue(value, out var place))
        {
            return null;
        }

        using var file = store.Open(place.Segment);
        var copy = new byte[value.Length];
        return value.Matches(copy.AsSpan(0, file.Read(place.Offset, copy))) ? copy : null;
    }

    private Dictionary<ValueId, (SegmentInfo Segment, int Offset)> ListIntactValues()
    {
        // A segment that all checkpoints share has not been rewritten, so its values have no second copy.
        var unshared = roots.SelectMany(static root => root.Segments).GroupBy(static segment => segment.Id)
            .Where(listings => listings.Count() < roots.Count).SelectMany(static listings => listings);
        var intact = new Dictionary<ValueId, (SegmentInfo, int)>();
        foreach (var info in unshared)
        {
            var segment = new SegmentSalvage(source, info.Id, info);
            foreach (var row in segment.Rows.Where(static row => row.IsIntact))
            {
                intact.TryAdd(ValueId.Of(segment.Read(row)), (info, row.ValueOffset));
            }
        }

        return intact;
    }
}
