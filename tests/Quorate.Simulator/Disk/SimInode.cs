namespace Quorate.Simulator;

/// <summary>
/// One file of a simulated disk: what processes see (the page cache) and what would be left after a power failure.
/// </summary>
/// <remarks>
/// Invariant: both are equal if <see cref="_unsynced"/> is empty and no sync has failed. Killing the process keeps the
/// page cache. A power failure treats each unsynced write separately.
/// </remarks>
internal sealed class SimInode
{
    private const int SectorBytes = 512;
    private const int PageBytes = 4096;
    private readonly List<UnsyncedWrite> _unsynced = [];
    private byte[] _cached = [];
    private byte[] _durable = [];
    private int _cachedLength;
    private (int Start, int End) _unreadable;
    private int _durableLength;

    public int Length => _cachedLength;

    public bool HasUnsynced => _unsynced.Count > 0;

    /// <summary>Whether <see cref="Rot"/> or <c>MakeUnreadable</c> has damaged the file.</summary>
    public bool IsRotted { get; private set; }

    /// <summary>The file's content as reads see it, including unsynced writes.</summary>
    public ReadOnlySpan<byte> Cached => _cached.AsSpan(0, _cachedLength);

    /// <summary>What surely survives a power failure.</summary>
    public ReadOnlySpan<byte> Durable => _durable.AsSpan(0, _durableLength);

    /// <summary>Whether the given byte range would survive a power failure unchanged.</summary>
    public bool IsDurable(long offset, long length)
    {
        var end = Math.Min(offset + length, Math.Max(_cachedLength, _durableLength));
        var (from, to) = ((int)Math.Min(offset, end), (int)end);
        return to <= _durableLength && to <= _cachedLength
            && _cached.AsSpan(from, to - from).SequenceEqual(_durable.AsSpan(from, to - from));
    }

    /// <summary>Copies the cached content into a new, fully durable file.</summary>
    public SimInode Copy() => new()
    {
        _cached = Cached.ToArray(),
        _cachedLength = _cachedLength,
        _durable = Cached.ToArray(),
        _durableLength = _cachedLength,
    };

    public void Write(int offset, ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.ToArray();
        Put(ref _cached, ref _cachedLength, offset, copy);
        _unsynced.Add(new UnsyncedWrite(offset, copy));
    }

    public void SetLength(int length)
    {
        Cut(ref _cached, ref _cachedLength, length);
        _unsynced.Add(new UnsyncedWrite(length, null));
    }

    /// <summary>From now on, every read that touches these bytes fails.</summary>
    public void MakeUnreadable(int start, int end) => (IsRotted, _unreadable) = (true, (start, end));

    /// <summary>Whether a read of these bytes fails.</summary>
    public bool IsUnreadable(long offset, long length) =>
        length > 0 && offset < _unreadable.End && offset + length > _unreadable.Start;

    /// <summary>Silently corrupts both the durable and the cached bytes.</summary>
    public void Rot(int offset, ReadOnlySpan<byte> bytes)
    {
        IsRotted = true;
        Put(ref _cached, ref _cachedLength, offset, bytes);
        Put(ref _durable, ref _durableLength, offset, bytes);
    }

    /// <summary>Makes all previous writes durable.</summary>
    public void Sync()
    {
        foreach (var write in _unsynced)
        {
            Apply(write);
        }

        _unsynced.Clear();
    }

    /// <summary>
    /// Simulates a failed fsync on Linux, which marks the pages clean even if they did not reach the disk. The next
    /// fsync then succeeds without writing them, and the old bytes come back after a power failure (see the ATC'20
    /// paper on fsync failures).
    /// </summary>
    public void FailSync(SimRandom random)
    {
        foreach (var write in _unsynced)
        {
            ApplyByChance(write, random);
        }

        _unsynced.Clear();
    }

    /// <summary>A power failure: each unsynced write is kept, dropped or torn; the page cache is gone.</summary>
    public void LosePower(SimRandom random)
    {
        FailSync(random);
        _cached = _durable.AsSpan(0, _durableLength).ToArray();
        _cachedLength = _durableLength;
    }

    private void ApplyByChance(UnsyncedWrite write, SimRandom random)
    {
        switch (random.Below(3))
        {
            case 0:
                Apply(write);
                break;
            case 1 when write.Bytes is not null:
                Tear(write.Offset, write.Bytes, random);
                break;
        }
    }

    private void Tear(int offset, byte[] bytes, SimRandom random)
    {
        switch (random.Below(4))
        {
            case 0:
                // Most of a small WAL frame is padding, so a uniformly placed tear would rarely hit its records.
                var length = random.Chance(0.75) ? bytes.AsSpan().TrimEnd((byte)0).Length : bytes.Length;
                ApplyPart(offset, bytes, 0, random.Below(length + 1));
                break;
            case 1:
                var sectors = bytes.Length / SectorBytes;
                ApplyPart(offset, bytes, 0, random.Below(sectors + 1) * SectorBytes);
                break;
            case 2:
                SpoilPages(offset, bytes.Length);
                break;
            default:
                for (var from = 0; from < bytes.Length; from += SectorBytes)
                {
                    if (random.Chance(0.5))
                    {
                        ApplyPart(offset, bytes, from, Math.Min(from + SectorBytes, bytes.Length));
                    }
                }

                break;
        }
    }

    // Overwrites every 4 KiB sector that the byte range touches with garbage. An interrupted write can destroy the old
    // content of whole sectors.
    private void SpoilPages(int offset, int length)
    {
        var from = Math.Min(offset / PageBytes * PageBytes, _durableLength);
        var to = Math.Min((offset + length + PageBytes - 1) / PageBytes * PageBytes, _durableLength);
        _durable.AsSpan(from, to - from).Fill(0xA5);
    }

    private void ApplyPart(int offset, byte[] bytes, int from, int to)
    {
        if (to > from)
        {
            Put(ref _durable, ref _durableLength, offset + from, bytes.AsSpan(from, to - from));
        }
    }

    private void Apply(UnsyncedWrite write)
    {
        if (write.Bytes is null)
        {
            Cut(ref _durable, ref _durableLength, write.Offset);
        }
        else
        {
            Put(ref _durable, ref _durableLength, write.Offset, write.Bytes);
        }
    }

    private static void Put(ref byte[] content, ref int length, int offset, ReadOnlySpan<byte> bytes)
    {
        Reserve(ref content, offset + bytes.Length);
        bytes.CopyTo(content.AsSpan(offset));
        length = Math.Max(length, offset + bytes.Length);
    }

    private static void Cut(ref byte[] content, ref int length, int to)
    {
        Reserve(ref content, to);
        if (to < length)
        {
            content.AsSpan(to, length - to).Clear();
        }

        length = to;
    }

    private static void Reserve(ref byte[] content, int bytes)
    {
        if (bytes > content.Length)
        {
            Array.Resize(ref content, Math.Max(bytes, content.Length * 2));
        }
    }

    // If Bytes is null, this sets the file's length to Offset.
    private readonly record struct UnsyncedWrite(int Offset, byte[]? Bytes);
}
