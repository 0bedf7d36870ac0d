using Quorate.Storage;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>A read-only part of a file. Disposing it leaves that file open.</summary>
internal sealed class FileSlice(IFile file, long start, long length) : IFile
{
    public string Path => file.Path;

    public long Length => length;

    public int Read(long offset, Span<byte> target) =>
        file.Read(start + offset, target[..(int)Math.Clamp(length - offset, 0, target.Length)]);

    public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

    public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers) => throw new NotSupportedException();

    public void Sync() => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
