using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A seekable copy of a pipe in memory. It grows in chunks, so it needs no more than its own size.</summary>
internal sealed class PipeCopy : Stream
{
    private const int ChunkBytes = 128 * 1024;
    private const long SmallBytes = 4 << 20;

    private readonly List<byte[]> _chunks = [];
    private long _length;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => _length;

    public override long Position { get; set; }

    /// <summary>Copies a pipe into a temporary file if it is large and that is possible, or else into memory.</summary>
    /// <exception cref="CommandException">It fits into neither.</exception>
    public static async Task<Stream> CreateAsync(
        Stream pipe, string directory, long memoryBytesMax, CancellationToken cancellationToken)
    {
        await using var source = pipe;
        var memory = new PipeCopy();
        if (await memory.FillAsync(source, SmallBytes, cancellationToken))
        {
            return memory;
        }

        FileStream? file = null;
        try
        {
            file = DurableFile.CreatePrivate(
                Path.Combine(directory, Path.GetRandomFileName()), FileOptions.DeleteOnClose);
            await memory.SpillAsync(source, file, cancellationToken);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return file is null && await memory.FillAsync(source, memoryBytesMax, cancellationToken)
                ? memory
                : throw new CommandException(TablePrinter.Printable(
                    $"the piped input needs a temporary file, which cannot be written: {e.Message.TrimEnd('.')}; set "
                    + "TMPDIR to a writable directory with free space, or import a file instead of a pipe"));
        }
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        var done = 0;
        while (done < count && Position < _length)
        {
            var (chunk, start) = Math.DivRem(Position, ChunkBytes);
            var length = (int)Math.Min(count - done, Math.Min(ChunkBytes - start, _length - Position));
            _chunks[(int)chunk].AsSpan((int)start, length).CopyTo(buffer.AsSpan(offset + done));
            (done, Position) = (done + length, Position + length);
        }

        return done;
    }

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Begin => 0, SeekOrigin.Current => Position, _ => _length };

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    // Returns whether the pipe has ended.
    private async Task<bool> FillAsync(Stream pipe, long bytesMax, CancellationToken cancellationToken)
    {
        var count = ChunkBytes;
        for (; count == ChunkBytes && _length <= bytesMax; _length += count)
        {
            _chunks.Add(new byte[ChunkBytes]);
            count = await pipe.ReadAtLeastAsync(_chunks[^1], ChunkBytes, throwOnEndOfStream: false, cancellationToken);
        }

        return count < ChunkBytes;
    }

    private async Task SpillAsync(Stream pipe, FileStream file, CancellationToken cancellationToken)
    {
        try
        {
            // Unlink the open file now, so that it disappears even if the process is killed.
            if (!OperatingSystem.IsWindows())
            {
                File.Delete(file.Name);
            }

            await CopyToAsync(file, cancellationToken);
            await pipe.CopyToAsync(file, cancellationToken);
            await file.FlushAsync(cancellationToken);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }
}
