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
    ISegmentFile Open(ulong id);

    /// <summary>Records that a value has changed in memory before it was written. Returns what to throw.</summary>
    Exception ChangedInMemory(long revision);
}

/// <summary>A segment file. It is written once, by one thread. After that any thread may read it.</summary>
internal interface ISegmentFile : IDisposable
{
    /// <summary>Identifies it within its store.</summary>
    ulong Id { get; }

    /// <summary>Its length in bytes.</summary>
    long Length { get; }

    /// <summary>The worst damage that <see cref="Damaged"/> has recorded.</summary>
    SegmentDamage Damage { get; }

    /// <summary>Appends bytes, makes them durable and verifies them.</summary>
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>Reads at an offset, and returns how many bytes there were. It may wait for the disk.</summary>
    int Read(long offset, Span<byte> target);

    /// <summary>Fills <paramref name="target"/> if that is possible without waiting for the disk.</summary>
    bool TryReadResident(long offset, Span<byte> target);

    /// <summary>Records that the file is damaged, and returns the exception to throw.</summary>
    Exception Damaged(SegmentDamage damage, long offset, string what);
}

/// <summary>Which part of a segment file is damaged.</summary>
internal enum SegmentDamage
{
    /// <summary>None is known to be.</summary>
    None,

    /// <summary>Its index. A running state machine has a copy in memory, so it can rewrite the file.</summary>
    Index,

    /// <summary>A value. Only another member or a backup has a copy.</summary>
    Value,
}
