using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Tests.Salvage;

/// <summary>A copy of a data directory for a test to damage. Any write by the code under test throws.</summary>
internal sealed class DamagedDisk(IFileSystem original) : FaultyDisk(new OverlayFileSystem(original))
{
    public const string Root = "/data";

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
        using var file = Files.Open(path, writable: false);
        var bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }

    /// <summary>Replaces a file, or deletes it if the content is null.</summary>
    public void Replace(string path, byte[]? content)
    {
        Files.Delete(path);
        if (content is not null)
        {
            Files.Create(path).Write(0, content);
        }
    }

    /// <summary>Overwrites every copy of a text in the files whose paths have this ending.</summary>
    public DamagedDisk Erase(string ending, string text, bool wholePage = false)
    {
        var copies = 0;
        foreach (var path in Paths.Where(path => path.EndsWith(ending, StringComparison.Ordinal)).ToList())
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

    protected override void OnCall(DiskCall diskCall)
    {
        if (diskCall.Modifies)
        {
            throw new NotSupportedException();
        }

        if (diskCall.Path == BadPage.Path && diskCall.ReadsPage(BadPage.Page))
        {
            throw new StorageException(diskCall.Path, "Cannot read.", new IOException("Input/output error", 5));
        }
    }
}
