namespace Quorate.Mvcc.Tests;

/// <summary>Segment files in memory. Using one that is closed fails the test.</summary>
internal sealed class MemoryRecordStore : IRecordStore
{
    public List<File> Files { get; } = [];

    public IEnumerable<File> OpenFiles => Files.Where(file => file.Users > 0);

    public long BytesWritten => Files.Sum(file => file.Length);

    public long BytesRead { get; private set; }

    public int Reads { get; private set; }

    public bool IsResident { get; set; } = true;

    public ISegmentFile Create()
    {
        Files.Add(new File(this, (ulong)Files.Count));
        return Files[^1];
    }

    public ISegmentFile Open(SegmentInfo segment) => Open(segment.Id);

    public ISegmentFile Open(ulong id)
    {
        Files[(int)id].Users++;
        return Files[(int)id];
    }

    public Exception ChangedInMemory(long revision) => new InvalidDataException($"revision {revision} has changed");

    public sealed class File(MemoryRecordStore store, ulong id) : ISegmentFile
    {
        public byte[] Bytes { get; set; } = [];

        public int Users { get; set; } = 1;

        public ulong Id => id;

        public long Length => Bytes.Length;

        public SegmentDamage Damage { get; private set; }

        public void Append(ReadOnlySpan<byte> bytes) => Bytes = [.. Bytes, .. bytes];

        public int Read(long offset, Span<byte> target)
        {
            Assert.True(Users > 0, $"segment {id} is read after it was closed");
            var rest = Bytes.AsSpan((int)Math.Min(offset, Length));
            var count = Math.Min(rest.Length, target.Length);
            rest[..count].CopyTo(target);
            store.BytesRead += count;
            store.Reads++;
            return count;
        }

        public bool TryReadResident(long offset, Span<byte> target) =>
            store.IsResident && Read(offset, target) == target.Length;

        public byte[] Recover(int offset, in SegmentRow row)
        {
            Damage = SegmentDamage.Value;
            throw new InvalidDataException($"checksum mismatch in {SegmentReader.Describe(row)}");
        }

        public Exception IndexDamaged(long offset, string what)
        {
            Damage = SegmentDamage.Index;
            return new InvalidDataException(what);
        }

        public void Dispose() => Assert.True(Users-- > 0, $"segment {id} is closed twice");
    }
}
