namespace Quorate.Mvcc;

/// <summary>
/// The segment files of a state machine; see docs/format/segment.md. Any call may throw. The state machine passes the
/// exception on, and never returns a value that it could not verify.
/// </summary>
/// <remarks>A file stays while it is open or a checkpoint lists it. The store deletes all others.</remarks>
internal interface IRecordStore
{
    /// <summary>Creates an empty file under a new id.</summary>
    ISegmentFile Create();

    /// <summary>Opens a complete file. Each call must be matched by one <see cref="IDisposable.Dispose"/>.</summary>
    ISegmentFile Open(SegmentInfo segment);

    /// <summary>
    /// Records that a value was corrupted in memory before it was written. Returns the exception to throw.
    /// </summary>
    Exception ChangedInMemory(long revision);
}

/// <summary>A segment file. It is written once, by one thread. After that any thread may read it.</summary>
internal interface ISegmentFile : IDisposable
{
    /// <summary>The file's id within its store.</summary>
    ulong Id { get; }

    /// <summary>Its length in bytes.</summary>
    long Length { get; }

    /// <summary>The most severe damage found in this file so far.</summary>
    SegmentDamage Damage { get; }

    /// <summary>
    /// The wasted space in the WAL file that holds this segment's values: the bytes that the segment does not refer to.
    /// Null if the segment uses no WAL file; see <c>TryLink</c>.
    /// </summary>
    int? UnusedLinkedBytes => null;

    /// <summary>
    /// Appends bytes, makes them durable and verifies them. Do not append a value that <c>TryLink</c> has left in a WAL
    /// file.
    /// </summary>
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Tries to avoid writing a value that is already in a WAL file. The copy in the WAL is verified, and reads of this
    /// segment at <c>offset</c> are then redirected to it. A segment can link to only one WAL file. Returns false if
    /// the caller must append the value instead.
    /// </summary>
    bool TryLink(int offset, ReadOnlySpan<byte> value, ValueLink source) => false;

    /// <summary>
    /// Finishes the segment file after the last append. If <c>TryLink</c> left any values in a WAL file, this saves
    /// their locations.
    /// </summary>
    void Complete()
    {
    }

    /// <summary>Reads at an offset. It may wait for the disk.</summary>
    /// <returns>How many bytes there were before the end of the file or an unreadable block.</returns>
    int Read(long offset, Span<byte> target);

    /// <summary>Fills <paramref name="target"/> if that is possible without waiting for the disk.</summary>
    bool TryReadResident(long offset, Span<byte> target);

    /// <summary>
    /// Records that this segment file's index section is damaged, and returns the exception to throw.
    /// </summary>
    Exception IndexDamaged(long offset, string what);

    /// <summary>The verified copy that stands in for the damaged value at an offset; null if there is none.</summary>
    byte[]? FindCopy(int offset) => null;

    /// <summary>
    /// Records that the value at an offset is damaged. Returns an intact copy of it, or throws if none is available.
    /// </summary>
    byte[] Recover(int offset, in SegmentRow row);

    /// <summary>Whether the value at an offset is damaged, and no member has a copy.</summary>
    bool IsLost(int offset, ValueId value) => false;

    /// <summary>
    /// Reads the damaged bytes of a permanently lost value, without verifying them. Returns null if the value is intact
    /// or may still be repaired.
    /// </summary>
    byte[]? ReadLost(int offset, int length) => null;
}

/// <summary>Which part of a segment file is damaged.</summary>
internal enum SegmentDamage
{
    /// <summary>No damage is known.</summary>
    None,

    /// <summary>
    /// Some values are damaged, but no data is lost: each is either obsolete after a compaction or still intact in
    /// memory. The file can be rewritten.
    /// </summary>
    Recovered,

    /// <summary>
    /// The index is damaged. A running state machine has a copy in memory, so it can rewrite the file.
    /// </summary>
    Index,

    /// <summary>A value is damaged. Only another member or a backup has a copy.</summary>
    Value,
}
