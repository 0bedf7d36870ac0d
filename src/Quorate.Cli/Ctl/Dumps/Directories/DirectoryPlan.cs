using Quorate.Cli.Ctl.History;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary>A file that an export adds, changes or deletes. Its name is relative, with slashes.</summary>
internal sealed record FileChange(string Name, ChangeKind Kind, Bytes Value);

/// <summary>
/// The difference between some keys and a directory. It never follows a link in the directory, so it cannot read,
/// write or delete anything outside it.
/// </summary>
internal sealed class DirectoryPlan
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _root;
    private readonly bool _prunes;
    private readonly List<FileChange> _writes = [];

    // With pruning, the files and links that no key has claimed so far.
    private readonly SortedSet<string> _stale = new(StringComparer.Ordinal);

    // With pruning, the excluded entries and the folders that contain them.
    private readonly HashSet<string> _kept = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="root">The full path of the directory, which need not exist.</param>
    /// <param name="pruned">The files to delete unless a key has their name; null to delete none.</param>
    public DirectoryPlan(string root, FileSelection? pruned)
    {
        _root = root;
        _prunes = pruned is not null;
        if (pruned is not null && Directory.Exists(root))
        {
            Survey(root, "", pruned);
        }
    }

    /// <summary>
    /// Deletes come first. A file may be in the way of a folder, and where case is ignored, deleting README after
    /// writing readme would delete the new file.
    /// </summary>
    public IEnumerable<FileChange> Changes =>
        _stale.Select(static name => new FileChange(name, ChangeKind.Delete, Bytes.Empty)).Concat(_writes);

    public int Unchanged { get; private set; }

    /// <summary>Compares a key with its file.</summary>
    /// <exception cref="IOException">Something that will not be deleted is in the way of the file.</exception>
    public void Add(string name, Bytes value)
    {
        var path = PathOf(name);
        var obstacle = FindObstacle(name);
        if (obstacle is not null && (!_prunes || _kept.Contains(obstacle)))
        {
            throw InTheWay(name, obstacle);
        }

        var exists = obstacle is null && (_prunes ? _stale.Remove(name) : File.Exists(path));
        if (exists && HasContent(path, value))
        {
            Unchanged++;
        }
        else
        {
            _writes.Add(new(name, exists ? ChangeKind.Change : ChangeKind.Add, value));
        }
    }

    /// <summary>Makes the changes. Each file is replaced atomically, but the directory is not.</summary>
    public async Task ApplyAsync(CancellationToken cancellationToken)
    {
        CreateFolder(_root);
        foreach (var change in Changes)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (change.Kind == ChangeKind.Delete)
            {
                Delete(change.Name);
            }
            else
            {
                await WriteAsync(change.Name, change.Value);
            }
        }
    }

    private static bool HasContent(string path, Bytes value) => new FileInfo(path).Length == value.Length
        && (value.IsEmpty || value.Span.SequenceEqual(File.ReadAllBytes(path)));

    private static void CreateFolder(string path) =>
        _ = OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, Private);

    // Fails if the folder has anything but empty folders.
    private static void DeleteEmptyTree(string path)
    {
        foreach (var child in Directory.GetDirectories(path).Where(static child => !DirectoryEntries.IsLink(child)))
        {
            DeleteEmptyTree(child);
        }

        Directory.Delete(path);
    }

    private void Survey(string directory, string folder, FileSelection pruned)
    {
        foreach (var entry in DirectoryEntries.Of(directory))
        {
            var name = folder + entry.Name;
            if (!pruned.Includes(name, entry) || DirectoryEntries.IsGit(entry.Name))
            {
                _kept.UnionWith(FileNames.FoldersOf(name).Append(name));
            }
            else if (entry is DirectoryInfo { LinkTarget: null })
            {
                Survey(entry.FullName, $"{name}/", pruned);
            }
            else
            {
                _stale.Add(name);
            }
        }
    }

    // Returns the first link on the way to a file, a file in place of a folder, or a folder in place of the file.
    private string? FindObstacle(string name) =>
        FileNames.FoldersOf(name).FirstOrDefault(folder => IsLink(folder) || File.Exists(PathOf(folder)))
        ?? (IsLink(name) || Directory.Exists(PathOf(name)) ? name : null);

    private IOException InTheWay(string name, string obstacle)
    {
        var kind = IsLink(obstacle) ? "link" : Directory.Exists(PathOf(obstacle)) ? "folder" : "file";
        return new(
            $"the {kind} {ExportNotes.Quote(obstacle)} is in the way of the file {ExportNotes.Quote(name)}; move it, "
            + "or leave out the key with --exclude-key");
    }

    private void Delete(string name)
    {
        // Windows deletes a link to a folder like an empty folder.
        if (OperatingSystem.IsWindows() && Directory.Exists(PathOf(name)))
        {
            Directory.Delete(PathOf(name));
        }
        else
        {
            File.Delete(PathOf(name));
        }

        // A folder that is written again keeps its owner and mode.
        var emptied = FileNames.FoldersOf(name).Reverse().TakeWhile(folder =>
            !Directory.EnumerateFileSystemEntries(PathOf(folder)).Any()
            && !_writes.Exists(write => write.Name.StartsWith($"{folder}/", StringComparison.Ordinal)));
        foreach (var folder in emptied)
        {
            Directory.Delete(PathOf(folder));
        }
    }

    private async Task WriteAsync(string name, Bytes value)
    {
        var path = PathOf(name);
        if (_prunes && FindObstacle(name) == name && !IsLink(name))
        {
            DeleteEmptyTree(path);
        }

        // Check again, because the directory may have changed while the user was asked to confirm.
        if (FindObstacle(name) is { } obstacle)
        {
            throw InTheWay(name, obstacle);
        }

        // Only the last folder of a new path would get the mode.
        foreach (var folder in FileNames.FoldersOf(name))
        {
            CreateFolder(PathOf(folder));
        }

        try
        {
            await DurableFile.ReplaceAsync(
                path, file => file.WriteAsync(value.Memory).AsTask(), file => FilePermissions.Copy(path, file));
        }
        catch (FilePermissions.OwnerException)
        {
            throw new IOException($"{ExportNotes.Quote(name)} cannot keep its owner and group; export as its owner");
        }
    }

    private bool IsLink(string name) => DirectoryEntries.IsLink(PathOf(name));

    private string PathOf(string name) => Path.Join(_root, name.Replace('/', Path.DirectorySeparatorChar));
}
