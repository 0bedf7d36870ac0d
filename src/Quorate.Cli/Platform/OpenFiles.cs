using System.Globalization;

namespace Quorate.Cli.Platform;

/// <summary>Finds the local process that has a file or socket open. It works only on Linux.</summary>
internal static class OpenFiles
{
    private const string LockName = "lock";

    /// <summary>
    /// Returns the id of a process that has one of the files open, or null if none is found. The names must be in the
    /// form that <c>/proc</c> shows.
    /// </summary>
    public static int? FindHolder(params string[] names)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        var pid = Processes().FirstOrDefault(pid => Holds(pid, names));
        return pid > 0 ? pid : null;
    }

    /// <summary>For example <c>process 4711 (quorate)</c>.</summary>
    public static string Describe(int pid) => $"process {pid}{NameOf(pid)}";

    /// <summary>Describes the process that uses a data directory; <c>another process</c> if it is unknown.</summary>
    public static string DescribeUser(string dataDirectory) =>
        FindUser(dataDirectory) is { } pid ? Describe(pid) : "another process";

    /// <summary>The process that has a data directory open; null if none is known.</summary>
    public static int? FindUser(string dataDirectory) =>
        FindHolder(Path.Join(Path.GetFullPath(dataDirectory), LockName));

    private static IEnumerable<int> Processes() => Directory.EnumerateDirectories("/proc")
        .Select(path => int.TryParse(
            Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var pid) ? pid : 0)
        .Where(pid => pid > 0);

    private static bool Holds(int pid, string[] names)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries($"/proc/{pid}/fd")
                .Any(link => names.Contains(new FileInfo(link).LinkTarget));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process belongs to another user, or has just exited.
            return false;
        }
    }

    private static string NameOf(int pid)
    {
        try
        {
            return $" ({File.ReadAllText($"/proc/{pid}/comm").Trim()})";
        }
        catch (IOException)
        {
            return "";
        }
    }
}
