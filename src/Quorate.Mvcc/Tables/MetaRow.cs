using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The table <c>meta</c> of a snapshot: a row for each field, by ascending tag; see docs/format/state.md.
/// <code>| tag u16 | value ... |  little endian</code>
/// </summary>
internal struct MetaRow
{
    private const ushort AppliedTag = 1;
    private const ushort RevisionsTag = 2;
    private const ushort HashTag = 3;
    private const ushort FeatureLevelTag = 4;
    private const ushort LimitsTag = 5;
    private const ushort BumpMarkerTag = 6;
    private const ushort LastStampTag = 7;
    private static readonly int[] ValueBytes = [0, 16, 16, 8, 4, 4, 8, 8];

    private int _seen;

    public AppliedId Applied { get; set; }

    public Revision Revision { get; set; }

    public Revision CompactRevision { get; set; }

    public ulong Hash { get; set; }

    public uint FeatureLevel { get; set; }

    public StateLimits Limits { get; set; }

    /// <inheritdoc cref="StateImport.BumpMarker"/>
    public long BumpMarker { get; set; }

    /// <inheritdoc cref="StoreRoot.LastStampMs"/>
    public long LastStampMs { get; set; }

    /// <summary>
    /// The rows to write, one per metadata field, numbered from 0. Optional fields that are not set are omitted.
    /// </summary>
    public readonly IEnumerable<int> Rows => Enumerable.Range(0, BumpMarker == 0 ? LimitsTag : BumpMarkerTag)
        .Concat(LastStampMs == 0 ? [] : [LastStampTag - 1]);

    /// <summary>Whether all required fields were read.</summary>
    public readonly bool IsWhole => _seen >= LimitsTag;

    /// <summary>Copies the metadata fields from a published version of the store.</summary>
    public static MetaRow Of(StoreRoot root) => new()
    {
        Applied = root.Applied,
        Revision = root.Revision,
        CompactRevision = root.CompactRevision,
        Hash = root.Hash,
        FeatureLevel = root.FeatureLevel,
        Limits = root.Limits,
        BumpMarker = root.BumpMarker,
        LastStampMs = root.LastStampMs,
    };

    /// <summary>The length of a row, its tag included.</summary>
    public static int LengthOf(int row) => sizeof(ushort) + ValueBytes[row + 1];

    public readonly void Write(int row, Span<byte> target)
    {
        var tag = (ushort)(row + 1);
        BinaryPrimitives.WriteUInt16LittleEndian(target, tag);
        var value = target[sizeof(ushort)..];
        switch (tag)
        {
            case AppliedTag:
                BinaryPrimitives.WriteUInt64LittleEndian(value, Applied.Term);
                BinaryPrimitives.WriteUInt64LittleEndian(value[8..], Applied.Index);
                break;
            case RevisionsTag:
                BinaryPrimitives.WriteInt64LittleEndian(value, Revision.Value);

                // The format stores 0 for "never compacted" and -1 for "compacted at 0", the opposite of etcd's values.
                BinaryPrimitives.WriteInt64LittleEndian(value[8..], SwapZeroAndMinusOne(CompactRevision.Value));
                break;
            case HashTag:
                BinaryPrimitives.WriteUInt64LittleEndian(value, Hash);
                break;
            case FeatureLevelTag:
                BinaryPrimitives.WriteUInt32LittleEndian(value, FeatureLevel);
                break;
            case BumpMarkerTag:
                BinaryPrimitives.WriteInt64LittleEndian(value, BumpMarker);
                break;
            case LastStampTag:
                BinaryPrimitives.WriteInt64LittleEndian(value, LastStampMs);
                break;
            default:
                BinaryPrimitives.WriteUInt32LittleEndian(value, Limits.PublishersMax);
                break;
        }
    }

    /// <summary>Reads the next row.</summary>
    /// <param name="row">The row.</param>
    /// <param name="levelKnown">The highest feature level that this build knows.</param>
    /// <exception cref="StateFormatException">The row is invalid, or from a newer version.</exception>
    public void Take(ReadOnlySpan<byte> row, uint levelKnown)
    {
        Require(row.Length >= sizeof(ushort), "has rows with a tag");
        var tag = BinaryPrimitives.ReadUInt16LittleEndian(row);
        if (tag > LastStampTag)
        {
            throw new StateFormatException(
                $"The snapshot contains field {tag} of table '{StateFormat.Meta}', which this version does not "
                + "support: upgrade this node.");
        }

        var isNext = IsWhole ? tag > _seen : tag == _seen + 1;
        Require(isNext && row.Length == LengthOf(tag - 1), "has each field once, in order and whole");
        _seen = tag;
        TakeValue(tag, row[sizeof(ushort)..], levelKnown);
    }

    // Decodes and validates one field. `levelKnown` is the highest feature level that this build supports.
    private void TakeValue(ushort tag, ReadOnlySpan<byte> value, uint levelKnown)
    {
        switch (tag)
        {
            case AppliedTag:
                Applied = new AppliedId(
                    BinaryPrimitives.ReadUInt64LittleEndian(value),
                    BinaryPrimitives.ReadUInt64LittleEndian(value[8..]));
                break;
            case RevisionsTag:
                Revision = new Revision(BinaryPrimitives.ReadInt64LittleEndian(value));
                CompactRevision = new Revision(SwapZeroAndMinusOne(BinaryPrimitives.ReadInt64LittleEndian(value[8..])));
                Require(Revision >= Revision.Empty, "has a revision of at least 1");
                Require(
                    CompactRevision >= Revision.NeverCompacted && CompactRevision <= Revision,
                    "has a compact revision up to the revision");
                break;
            case HashTag:
                Hash = BinaryPrimitives.ReadUInt64LittleEndian(value);
                break;
            case FeatureLevelTag:
                FeatureLevel = BinaryPrimitives.ReadUInt32LittleEndian(value);
                Require(FeatureLevel >= 1, "has a feature level of at least 1");
                RequireKnown(levelKnown);
                break;
            case BumpMarkerTag:
                // The revision that a restore with --bump-revision jumped to.
                BumpMarker = BinaryPrimitives.ReadInt64LittleEndian(value);
                Require(BumpMarker > 0 && BumpMarker <= Revision.Value, "has a bump marker up to the revision");
                break;
            case LastStampTag:
                LastStampMs = BinaryPrimitives.ReadInt64LittleEndian(value);
                Require(
                    LastStampMs is > 0 and <= PackedStamp.UnixMsMax && FeatureLevel >= Stamp.FirstLevel,
                    "has a valid last stamp");
                break;
            default:
                Limits = new StateLimits(BinaryPrimitives.ReadUInt32LittleEndian(value));
                break;
        }
    }

    // The format stores 0 for "never compacted" and -1 for "compacted at 0". etcd uses the opposite values.
    private static long SwapZeroAndMinusOne(long compact) => compact > 0 ? compact : -1 - compact;

    private readonly void RequireKnown(uint levelKnown)
    {
        if (FeatureLevel > levelKnown)
        {
            throw new StateFormatException(
                $"The snapshot is from a cluster at feature level {FeatureLevel}, but this node supports only level "
                + $"{levelKnown}: upgrade it.");
        }
    }

    private static void Require(bool holds, string invariant)
    {
        if (!holds)
        {
            throw StateFormatException.Broken(StateFormat.Meta, invariant);
        }
    }
}
