namespace Quorate.Mvcc;

/// <summary>
/// The fixed-size part of a <see cref="Stamp"/>, which is a revision's time and author. The author's name is either
/// stored inline or, only for records in memory, interned and referred to by id.
/// <code>| Unix ms: 44 bits | interned: 1 | kind: 3 | the name's length, or its id if it is interned: 16 |</code>
/// </summary>
internal readonly record struct PackedStamp(ulong Bits)
{
    public const long UnixMsMax = (1L << (64 - TimeShift)) - 1;

    /// <summary>An inline name is padded to a multiple of this, which keeps the next record aligned.</summary>
    public const int Alignment = sizeof(ulong);

    private const int KindShift = 16;
    private const int TimeShift = 20;
    private const ulong InternedFlag = 1 << 19;

    public long UnixMs => (long)(Bits >> TimeShift);

    public AuthorKind Kind => (AuthorKind)((Bits >> KindShift) & 7);

    public bool IsInterned => (Bits & InternedFlag) != 0;

    /// <summary>
    /// The length of the author's name or, if the name is interned, its id in <see cref="AuthorNames"/>.
    /// </summary>
    public int Name => (ushort)Bits;

    /// <summary>The padded size of the author's name at the end of a record; 0 if the name is interned.</summary>
    public int InlineBytes => IsInterned ? 0 : (Name + Alignment - 1) & -Alignment;

    public static PackedStamp Inline(in Stamp stamp) => Of(stamp, (uint)stamp.Name.Length);

    public static PackedStamp Interned(in Stamp stamp, int id) => Of(stamp, InternedFlag | (uint)id);

    private static PackedStamp Of(in Stamp stamp, ulong name) =>
        new(((ulong)stamp.UnixMs << TimeShift) | ((ulong)stamp.Kind << KindShift) | name);
}
