using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.TestKit;

/// <summary>A crash in the middle of a call. Nothing in Storage may catch it.</summary>
public sealed class CrashException : Exception;

/// <summary>
/// An in-memory disk that simulates crashes. Synced data always survives a crash. The test chooses which parts of the
/// unsynced writes survive. The product's <see cref="MemoryFileSystem"/> does not track syncs, because it loses
/// everything on exit.
/// </summary>
public sealed class CrashingFileSystem : IFileSystem
{
    public const int Sector = 512;

    private static readonly Comparer<string> Order =
        Comparer<string>.Create(static (one, other) => string.CompareOrdinal(Slashes(one), Slashes(other)));

    private readonly HashSet<string> _locks = [];
    private SortedDictionary<string, MemoryFile> _names = new(Order);
    private readonly SortedDictionary<string, MemoryFile> _durableNames = new(Order);

    /// <summary>The capacity in bytes.</summary>
    public long Room { get; set; } = long.MaxValue;

    /// <summary>The number of mutating calls left before a crash.</summary>
    public int CallsUntilCrash { get; set; } = int.MaxValue;

    /// <summary>The number of mutating calls left before the disk is full.</summary>
    public int CallsUntilFull { get; set; } = int.MaxValue;

    /// <summary>The number of mutating calls so far.</summary>
    public int Calls { get; private set; }

    /// <summary>Reads of this file or directory fail.</summary>
    public string? Unreadable { get; set; }

    public IEnumerable<string> Paths => _names.Keys.Select(Slashes);

    /// <summary>A path or message with forward slashes, as the tests write them on every system.</summary>
    public static string Slashes(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    public void CreateDirectory(string path)
    {
    }

    public bool FileExists(string path) => _names.ContainsKey(path);

    public IReadOnlyList<string> List(string directory)
    {
        if (Unreadable == Slashes(directory))
        {
            throw new StorageException(directory, $"Cannot list {directory}: input/output error", inner: null);
        }

        var prefix = Slashes(directory) + "/";
        return Paths
            .Where(path => path.StartsWith(prefix, StringComparison.Ordinal))
            .Select(path => path[prefix.Length..].Split('/')[0])
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
    }

    public IFile Create(string path)
    {
        CountCall();
        if (_names.ContainsKey(path))
        {
            throw new StorageException(path, $"{path} exists", inner: null);
        }

        var file = new MemoryFile();
        _names[path] = file;
        return new Handle(this, Slashes(path), file);
    }

    public IFile Open(string path, bool writable) =>
        _names.TryGetValue(path, out var file)
            ? new Handle(this, Slashes(path), file)
            : throw new StorageException(path, $"{path} is not there", inner: null);

    public void Rename(string from, string to)
    {
        CountCall();
        _names[to] = _names[from];
        _names.Remove(from);
    }

    public void Delete(string path)
    {
        CountCall();
        _names.Remove(path);
    }

    /// <summary>Directories exist only through their files, so an empty one is already gone.</summary>
    public void DeleteDirectory(string path)
    {
        CountCall();
        if (List(path).Count > 0)
        {
            throw new StorageException(path, $"{path} is not empty", inner: null);
        }
    }

    public void SyncDirectory(string path)
    {
        CountCall();
        foreach (var gone in _durableNames.Keys.Where(IsInside).ToList())
        {
            _durableNames.Remove(gone);
        }

        foreach (var (name, file) in _names.Where(pair => IsInside(pair.Key)))
        {
            _durableNames[name] = file;
        }

        bool IsInside(string name) => Order.Compare(Path.GetDirectoryName(name), path) == 0;
    }

    public IDisposable? TryLock(string path) => _locks.Add(path) ? new LockHandle(this, path) : null;

    /// <summary>Simulates power loss: unsynced names and data are lost, except for what the callback keeps.</summary>
    /// <param name="keep">For each unsynced write, the bytes of it that reached the disk.</param>
    public void Crash(Func<UnsyncedWrite, byte[]?> keep) => Crash(file => file.Crash(keep));

    /// <summary>
    /// Simulates power loss with torn pages: every page that an unsynced write touches becomes garbage, including its
    /// other data.
    /// </summary>
    public void CrashTearingPages() => Crash(static file => file.TearPages());

    private void Crash(Action<MemoryFile> crash)
    {
        _names = new SortedDictionary<string, MemoryFile>(_durableNames, Order);
        foreach (var file in _names.Values.Distinct())
        {
            crash(file);
        }

        _locks.Clear();
        CallsUntilCrash = int.MaxValue;
    }

    /// <summary>Loses power: nothing unsynced stays.</summary>
    public void Crash() => Crash(_ => null);

    /// <summary>
    /// Simulates killing the process: locks are released, and unsynced writes stay readable but are still not durable.
    /// </summary>
    public void Kill()
    {
        _locks.Clear();
        CallsUntilCrash = int.MaxValue;
    }

    /// <summary>A copy of this disk, as it would be read now.</summary>
    public CrashingFileSystem Copy()
    {
        var copy = new CrashingFileSystem();
        foreach (var (name, file) in _names)
        {
            copy._names[name] = file.Copy();
            copy._durableNames[name] = copy._names[name];
        }

        return copy;
    }

    public byte[] Content(string path) => _names[path].Bytes.ToArray();

    /// <summary>Silently corrupts a file.</summary>
    public void Damage(string path, long offset, params byte[] bytes) => _names[path].Damage(offset, bytes);

    public void Flip(string path, long offset) =>
        Damage(path, offset, (byte)(_names[path].Bytes[(int)offset] ^ 0x40));

    public void Cut(string path, int length) => _names[path].SetLength(length);

    private void CountCall()
    {
        if (Calls++ >= CallsUntilCrash)
        {
            throw new CrashException();
        }

        if (Calls > CallsUntilFull)
        {
            throw new DiskFullException("data", inner: null);
        }
    }

    private void Write(string path, MemoryFile file, long offset, ReadOnlySpan<byte> bytes)
    {
        CountCall();
        var used = _names.Values.Distinct().Sum(other => (long)other.Bytes.Count);
        if (used + Math.Max(0, offset + bytes.Length - file.Bytes.Count) > Room)
        {
            throw new DiskFullException(path, inner: null);
        }

        file.Write(offset, bytes);
    }

    private sealed class LockHandle(CrashingFileSystem owner, string path) : IDisposable
    {
        public void Dispose() => owner._locks.Remove(path);
    }

    private sealed class Handle(CrashingFileSystem owner, string path, MemoryFile file) : IFile
    {
        public string Path => path;

        public long Length => file.Bytes.Count;

        public int Read(long offset, Span<byte> target)
        {
            if (owner.Unreadable == path)
            {
                throw new StorageException(path, $"Cannot read {path}: input/output error", inner: null);
            }

            var count = (int)Math.Clamp(file.Bytes.Count - offset, 0, target.Length);
            System.Runtime.InteropServices.CollectionsMarshal.AsSpan(file.Bytes)
                .Slice((int)Math.Min(offset, file.Bytes.Count), count).CopyTo(target);
            return count;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => owner.Write(path, file, offset, bytes);

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers) =>
            owner.Write(path, file, offset, Joined(buffers));

        public void Sync()
        {
            owner.CountCall();
            file.Sync();
        }

        public void SetLength(long length)
        {
            owner.CountCall();
            file.SetLength((int)length);
        }

        public void Dispose()
        {
        }

        private static byte[] Joined(IReadOnlyList<ReadOnlyMemory<byte>> buffers)
        {
            using var all = new MemoryStream();
            foreach (var buffer in buffers)
            {
                all.Write(buffer.Span);
            }

            return all.ToArray();
        }
    }
}

/// <summary>A write that no sync has followed.</summary>
public sealed record UnsyncedWrite(long Offset, byte[] Bytes);

/// <summary>An in-memory file with its current content and its content at the last sync.</summary>
internal sealed class MemoryFile
{
    private readonly List<UnsyncedWrite> _unsynced = [];
    private List<byte> _durable = [];

    public List<byte> Bytes { get; private set; } = [];

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        _unsynced.Add(new UnsyncedWrite(offset, bytes.ToArray()));
        Put(Bytes, offset, bytes);
    }

    public void Sync()
    {
        foreach (var write in _unsynced)
        {
            Put(_durable, write.Offset, write.Bytes);
        }

        _unsynced.Clear();
    }

    public void Crash(Func<UnsyncedWrite, byte[]?> keep)
    {
        foreach (var write in _unsynced)
        {
            if (keep(write) is { } kept)
            {
                Put(_durable, write.Offset, kept);
            }
        }

        _unsynced.Clear();
        Bytes = [.. _durable];
    }

    public void TearPages()
    {
        const int page = 4096;
        foreach (var write in _unsynced)
        {
            var from = write.Offset / page * page;
            var to = Math.Min((write.Offset + write.Bytes.Length + page - 1) / page * page, _durable.Count);
            for (var at = (int)from; at < to; at++)
            {
                _durable[at] = 0xA5;
            }
        }

        _unsynced.Clear();
        Bytes = [.. _durable];
    }

    public void SetLength(int length)
    {
        Invariant.Holds(length <= Bytes.Count, "tests only cut");
        Bytes.RemoveRange(length, Bytes.Count - length);
        _durable = [.. Bytes];
    }

    public void Damage(long offset, ReadOnlySpan<byte> bytes)
    {
        Put(Bytes, offset, bytes);
        Put(_durable, offset, bytes);
    }

    public MemoryFile Copy() => new() { Bytes = [.. Bytes], _durable = [.. Bytes] };

    private static void Put(List<byte> target, long offset, ReadOnlySpan<byte> bytes)
    {
        var end = (int)offset + bytes.Length;
        if (target.Count < end)
        {
            System.Runtime.InteropServices.CollectionsMarshal.SetCount(target, end);
        }

        bytes.CopyTo(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(target)[(int)offset..]);
    }
}
