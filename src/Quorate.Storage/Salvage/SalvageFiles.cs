namespace Quorate.Storage;

/// <summary>Reads files that may be damaged, and collects what is wrong with them. It never writes.</summary>
internal sealed class SalvageFiles(IFileSystem files)
{
    private const int PageBytes = 4096;

    // The pages that failed to read. They are remembered because each read of a bad sector can take seconds.
    private readonly HashSet<(string Path, long Page)> _unreadable = [];
    private readonly HashSet<(string, long, string)> _reported = [];
    private readonly List<DamageFinding> _findings = [];

    /// <summary>The damage reported so far, without duplicates.</summary>
    public IReadOnlyList<DamageFinding> Findings => _findings;

    /// <inheritdoc cref="WalVolumes.RequireLog"/>
    public void RequireWalVolume(string directory, DirectoryLife life)
    {
        using var volumes = new WalVolumes(files, directory);
        volumes.RequireLog(life);
    }

    /// <summary>
    /// Creates a file system that reads the real files but keeps all writes in memory. Code that modifies files when it
    /// opens them can then run without changing the disk.
    /// </summary>
    public IFileSystem CreateOverlay() => new OverlayFileSystem(files);

    public void Report(DamageFinding finding)
    {
        if (_reported.Add((finding.Path, finding.Offset, finding.What)))
        {
            _findings.Add(finding);
        }
    }

    public void Report(string path, long offset, string what) => Report(new DamageFinding(path, offset, what));

    /// <summary>Runs a read. If it throws because of damage, records a finding instead of failing.</summary>
    public void Check(Action read)
    {
        try
        {
            read();
        }
        catch (StorageException fault) when (IsDamage(fault))
        {
            Report(DamageFinding.Of(fault));
        }
    }

    /// <summary>The names in a directory; none if it is missing.</summary>
    public IReadOnlyList<string> List(string directory)
    {
        IReadOnlyList<string> names = [];
        if (files.List(Path.GetDirectoryName(directory)!).Contains(Path.GetFileName(directory)))
        {
            Check(() => names = files.List(directory));
        }

        return names;
    }

    /// <summary>Opens a file, or reports why that fails and returns null.</summary>
    public IFile? Open(string path)
    {
        IFile? file = null;
        Check(() => file = files.FileExists(path)
            ? files.Open(path, writable: false)
            : throw new DamageException(path, 0, "the file is missing"));
        return file;
    }

    /// <summary>Reads a whole file, with zeros for unreadable pages. A missing file is empty.</summary>
    public byte[] ReadAll(string path)
    {
        using var file = Open(path);
        return file is null ? [] : Read(file, 0, (int)Math.Min(file.Length, Array.MaxLength));
    }

    /// <summary>Reads part of a file, with zeros for unreadable pages and after its end.</summary>
    public byte[] Read(IFile file, long offset, int length)
    {
        var bytes = new byte[length];
        var wholeReadError = TryRead(file, offset, bytes);
        if (wholeReadError is null)
        {
            return bytes;
        }

        // Retry page by page, so that only the unreadable pages are lost.
        for (int at = 0, count; at < length; at += count)
        {
            var page = (offset + at) / PageBytes;
            count = (int)Math.Min(length - at, ((page + 1) * PageBytes) - offset - at);
            if (IsUnreadable(file.Path, offset + at))
            {
                continue;
            }

            var pageError = TryRead(file, offset + at, bytes.AsSpan(at, count));
            if (pageError is not null)
            {
                _unreadable.Add((file.Path, page));
                Report(file.Path, page * PageBytes, $"the page cannot be read ({pageError})");
            }
        }

        return bytes;
    }

    /// <summary>Whether this byte range overlaps a page that failed to read.</summary>
    public bool IsUnreadable(string path, long offset, int length = 1)
    {
        for (var at = offset; _unreadable.Count > 0 && at < offset + length; at += PageBytes - (at % PageBytes))
        {
            if (_unreadable.Contains((path, at / PageBytes)))
            {
                return true;
            }
        }

        return false;
    }

    // Missing permissions and a newer format are not damage. They must stop the salvage, which would otherwise report
    // intact data as lost.
    private static bool IsDamage(StorageException fault) =>
        fault is not IdentityException && !SystemFault.IsForbidden(fault.InnerException);

    private static string? TryRead(IFile file, long offset, Span<byte> target)
    {
        try
        {
            file.Read(offset, target);
            return null;
        }
        catch (StorageException fault)
        {
            target.Clear();
            return (fault.InnerException ?? fault).Message;
        }
    }
}
