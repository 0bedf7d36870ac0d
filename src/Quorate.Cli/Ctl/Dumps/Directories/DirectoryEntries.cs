namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary>Lists directories and resolves links, for both import and export.</summary>
internal static class DirectoryEntries
{
    // Linux gives up after the same number.
    private const int LinksMax = 40;

    /// <summary>Whether a name belongs to Git. Its hooks and settings are code, and are never keys.</summary>
    public static bool IsGit(string name) => name.Equals(".git", StringComparison.OrdinalIgnoreCase);

    /// <summary>All entries of a directory, including hidden ones, in a stable order.</summary>
    public static IEnumerable<FileSystemInfo> Of(string directory) => new DirectoryInfo(directory).GetFileSystemInfos()
        .OrderBy(static entry => entry.Name, StringComparer.Ordinal);

    public static bool IsLink(string path) => new FileInfo(path).LinkTarget is not null;

    /// <summary>Whether a path is a directory or is in it. Both must be free of links.</summary>
    public static bool IsWithin(string directory, string path)
    {
        var comparison = OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return WithSeparator(path).StartsWith(WithSeparator(directory), comparison);

        static string WithSeparator(string path) =>
            Path.EndsInDirectorySeparator(path) ? path : path + Path.DirectorySeparatorChar;
    }

    /// <summary>Resolves the links in every part of a full path. .NET resolves only the last part.</summary>
    /// <exception cref="IOException">The links form a loop.</exception>
    public static string Resolve(string path)
    {
        var links = 0;
        return Follow(Path.GetPathRoot(path)!, path);

        string Follow(string start, string route)
        {
            var root = Path.GetPathRoot(route) ?? "";
            var current = root is "" ? start : Path.GetFullPath(root, start);
            var parts = route[root.Length..].Split(
                [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries);
            foreach (var part in parts.Where(static part => part != "."))
            {
                current = part == ".." ? Path.GetDirectoryName(current) ?? current : Enter(current, part);
            }

            return current;
        }

        string Enter(string directory, string name)
        {
            var entry = Path.Join(directory, name);
            if (new FileInfo(entry).LinkTarget is not { } target)
            {
                return entry;
            }

            links++;
            return links <= LinksMax ? Follow(directory, target) : throw new IOException($"{path} is a loop of links");
        }
    }
}
