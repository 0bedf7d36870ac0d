using Quorate.Cli.Parsing;

namespace Quorate.Cli.Shell;

/// <summary>
/// The shell's history file. Only its owner can read it, since values may be secrets. Concurrent shells append to it
/// line by line.
/// </summary>
internal sealed class HistoryFile(string path)
{
    /// <summary>The number of lines to which the file is trimmed when it is loaded.</summary>
    public const int LinesMax = 1000;

    private const string Name = ".quorate_history";

    /// <summary>The default path; null if the user has no home directory.</summary>
    public static string? UsualPath(Func<string, string?> environment) =>
        HomePath.Home(environment) is { } home ? Path.Combine(home, Name) : null;

    /// <summary>Returns the lines, oldest first, and trims the file if it is too long.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    public IReadOnlyList<string> Load()
    {
        if (!File.Exists(path))
        {
            return [];
        }

        // Drop lines with control characters, which would reach the terminal when the line is recalled.
        string[] all = [.. File.ReadLines(path).Where(line => line.Length > 0 && !line.Any(char.IsControl))];
        if (all.Length > LinesMax)
        {
            all = all[^LinesMax..];
            Write(FileMode.Create, all);
        }

        return all;
    }

    /// <summary>Adds a line.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    public void Add(string line) => Write(FileMode.Append, [line]);

    private void Write(FileMode mode, IReadOnlyList<string> lines)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.ReadWrite };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new StreamWriter(path, options);
        file.Write(string.Concat(lines.Select(line => $"{line}\n")));
    }
}
