using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Quorate.Cli.Errors;

namespace Quorate.Cli.Ctl.Dumps.Directories;

/// <summary>
/// Turns keys, which are untrusted, into relative paths that stay in their directory and name separate files.
/// </summary>
/// <param name="prefixLength">The length of the prefix that the paths omit.</param>
/// <param name="isWindows">Whether the stricter rules of Windows apply.</param>
internal sealed partial class FileNames(int prefixLength, bool isWindows)
{
    private const int PartBytesMax = 255;
    private const string Advice = "rename the key, or leave it out with --exclude-key";

    // Case is ignored on every system, so that the same keys can be exported to any of them.
    private readonly Dictionary<string, (string Path, bool IsFolder, byte[] Key)> _taken =
        new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the path of a key, with slashes.</summary>
    /// <exception cref="CommandException">The key cannot be a file, or collides with an earlier one.</exception>
    public string Add(ReadOnlySpan<byte> key)
    {
        var name = Encoding.UTF8.GetString(key[prefixLength..]);
        var problem = Utf8.IsValid(key[prefixLength..])
            ? name.Split('/').Select(FindProblem).FirstOrDefault(static found => found is not null)
            : "is not valid UTF-8";
        if (problem is not null)
        {
            throw new CommandException(
                $"nothing was written: the key {ImportSource.Quote(key)} cannot be a file, because a part of its path "
                + $"{problem}; {Advice}");
        }

        foreach (var folder in FoldersOf(name))
        {
            Take(folder, isFolder: true, key);
        }

        Take(name, isFolder: false, key);
        return name;
    }

    /// <summary>The folders that contain a file, outermost first: <c>a</c> and <c>a/b</c> for <c>a/b/c</c>.</summary>
    public static IEnumerable<string> FoldersOf(string name) =>
        Enumerable.Range(0, name.Length).Where(at => name[at] == '/').Select(at => name[..at]);

    private string? FindProblem(string part) => part switch
    {
        "" => "after --prefix is empty",
        "." or ".." => $"is \"{part}\"",
        _ when part.Contains('\0') => "has a zero byte",
        _ when Encoding.UTF8.GetByteCount(part) > PartBytesMax => $"is longer than {PartBytesMax} bytes",
        _ when DirectoryEntries.IsGit(part) => "belongs to Git",
        _ when isWindows && InvalidOnWindows().IsMatch(part) => "is not a valid name on Windows",
        _ => null,
    };

    private void Take(string path, bool isFolder, ReadOnlySpan<byte> key)
    {
        if (!_taken.TryGetValue(path, out var other))
        {
            _taken[path] = (path, isFolder, key.ToArray());
        }
        else if (other.Path != path || other.IsFolder != isFolder)
        {
            var cause = other.IsFolder != isFolder ? "one needs a folder where the other is a file" : "case is ignored";
            throw new CommandException(
                $"nothing was written: the keys {ImportSource.Quote(other.Key)} and {ImportSource.Quote(key)} collide "
                + $"as files, because {cause}; rename one, or leave it out with --exclude-key");
        }
    }

    // A separator, drive, stream or wildcard; an ending that Windows drops; a device; and the short name of .git.
    [GeneratedRegex(
        """
        [\\:*?"<>|\x00-\x1F] | [.\ ]\z
        | \A (CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9\u00B9\u00B2\u00B3]) \ * (\.|\z) | \A GIT~[0-9]+ \z
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex InvalidOnWindows();
}
