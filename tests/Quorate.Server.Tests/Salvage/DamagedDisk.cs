using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.Salvage;

/// <summary>A copy of a data directory for a test to damage. Any write by the code under test throws.</summary>
internal sealed class DamagedDisk(IFileSystem original) : IFileSystem
{
    public const string Root = "/data";

    private readonly OverlayFileSystem _files = new(original);

    /// <summary>A page of 4 KiB that fails to read.</summary>
    public (string Path, int Page) BadPage { get; set; }

    /// <summary>The kind of author of each revision that the last <see cref="Salvage"/> restored.</summary>
    public string Authors { get; private set; } = "";

    public IEnumerable<string> Paths => List(Root).Select(static name => Path.Join(Root, name))
        .SelectMany(path => FileExists(path) ? [path] : List(path).Select(name => Path.Join(path, name)));

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    /// <summary>The keys and values at the end of a history, as <c>key=value</c>.</summary>
    public static List<string> Current(IEnumerable<KeyVersion> history) =>
    [
        .. history.GroupBy(static version => Text(version.Kv.Key)).Where(static key => !key.Last().IsDelete)
            .Select(static key => $"{key.Key}={Text(key.Last().Kv.Value)}").Order(StringComparer.Ordinal),
    ];

    public byte[] Read(string path)
    {
        using var file = _files.Open(path, writable: false);
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }

    /// <summary>Replaces a file, or deletes it if the content is null.</summary>
    public void Replace(string path, byte[]? content)
    {
        _files.Delete(path);
        if (content is not null)
        {
            _files.Create(path).Write(0, content);
        }
    }

    /// <summary>Overwrites every copy of a text in the files with this extension.</summary>
    public DamagedDisk Erase(string extension, string text, bool wholePage = false)
    {
        var copies = 0;
        foreach (var path in Paths.Where(path => Path.GetExtension(path) == extension).ToList())
        {
            var bytes = Read(path);
            for (int at; (at = bytes.AsSpan().IndexOf(StoppedNode.Bytes(text))) >= 0; copies++)
            {
                Array.Clear(bytes, wholePage ? at & -4096 : at, wholePage ? 4096 : text.Length);
            }

            Replace(path, bytes);
        }

        Assert.NotEqual(0, copies);
        return this;
    }

    /// <summary>Salvages the directory, and loads the backup as a restore would.</summary>
    public (SalvageReport Report, List<KeyVersion> History) Salvage(bool keepsUncertain = false, int? generation = null)
    {
        using var run = new SalvageRun(this, Root, generation);
        using var bytes = new MemoryStream();
        using var salvaged = run.State.Machine.OpenView();
        BackupStream.Write(bytes, salvaged, run.State, keepsUncertain);
        var file = new OverlayFileSystem(this).Create("backup");
        file.Write(0, bytes.ToArray());
        using var restored = new BackupFile(file).ToState().Load(new StateMachineOptions());
        using var view = restored.OpenView();
        var report = run.Report(backup: null, keepsUncertain);
        Assert.Equal(view.Stats.Keys, report.Keys);
        Authors = string.Join(' ', StampList.Read(view).Select(static saved => Stamp.Read(saved.Stamp.Span).Kind));
        return (report, [.. view.ReadVersions()]);
    }

    public bool FileExists(string path) => _files.FileExists(path);

    public IReadOnlyList<string> List(string directory) => _files.List(directory);

    public IFile Open(string path, bool writable) => new ReadOnlyFile(this, _files.Open(path, writable));

    public IDisposable? TryLock(string path) => _files.TryLock(path);

    public IFile Create(string path) => throw new NotSupportedException();

    public void CreateDirectory(string path) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public void Delete(string path) => throw new NotSupportedException();

    public void DeleteDirectory(string path) => throw new NotSupportedException();

    public void SyncDirectory(string path) => throw new NotSupportedException();

    private sealed class ReadOnlyFile(DamagedDisk disk, IFile file) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> target) =>
            disk.BadPage.Path == Path && offset / 4096 <= disk.BadPage.Page
            && disk.BadPage.Page * 4096 < offset + target.Length
                ? throw new StorageException(Path, "Cannot read.", new IOException("Input/output error", 5))
                : file.Read(offset, target);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

        public void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers) =>
            throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void SetLength(long length) => throw new NotSupportedException();

        public void Dispose() => file.Dispose();
    }
}
