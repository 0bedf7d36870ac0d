using System.Text;

namespace Quorate.Storage;

/// <summary>The operating system families that have different rules for file names.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SystemKind
{
    /// <summary>Linux and other Unixes.</summary>
    Unix,

    /// <summary>macOS: like Unix, but names are case-insensitive.</summary>
    MacOS,

    /// <summary>Windows.</summary>
    Windows,
}

/// <summary>
/// The rules for file names, as pure functions, so that every system's rules can be tested on any system.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PathRules
{
    private const int NameBytesMax = 255;
    private const string Forbidden = "<>:\"/\\|?*";

    private static readonly string[] Devices =
    [
        "CON", "PRN", "AUX", "NUL",
        "COM1", "COM2", "COM3", "COM4", "COM5", "COM6", "COM7", "COM8", "COM9",
        "LPT1", "LPT2", "LPT3", "LPT4", "LPT5", "LPT6", "LPT7", "LPT8", "LPT9",
    ];

    /// <summary>The system this process runs on.</summary>
    public static SystemKind Current =>
        OperatingSystem.IsWindows() ? SystemKind.Windows
        : OperatingSystem.IsMacOS() ? SystemKind.MacOS
        : SystemKind.Unix;

    /// <summary>
    /// Returns why a file or directory name is invalid, as the end of a sentence; null if it is valid.
    /// </summary>
    public static string? NameFault(SystemKind system, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name is "" or "." or "..")
        {
            return "it is not a valid file name";
        }

        if (name.Contains('\0') || name.Contains('/'))
        {
            return "it contains a character that is not allowed in file names";
        }

        if (Encoding.UTF8.GetByteCount(name) > NameBytesMax)
        {
            return $"it is longer than {NameBytesMax} bytes";
        }

        return system == SystemKind.Windows ? WindowsNameFault(name) : null;
    }

    /// <summary>Whether two names refer to the same file on the given system's default file system.</summary>
    public static bool SameName(SystemKind system, string left, string right) =>
        string.Equals(
            left, right, system == SystemKind.Unix ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// The name of a member's data directory, <c>NAME.quorate</c>. Characters that are invalid in a file name, and
    /// <c>%</c> itself, are percent-encoded.
    /// </summary>
    public static string DataDirectoryName(SystemKind system, string memberName)
    {
        ArgumentNullException.ThrowIfNull(memberName);
        var name = new StringBuilder();
        foreach (var rune in memberName.EnumerateRunes())
        {
            name.Append(IsPlain(system, rune) ? rune.ToString() : Escaped(rune));
        }

        // Windows treats a reserved name as a device even with an extension: CON.quorate is the console.
        if (system == SystemKind.Windows && IsDevice(name.ToString()))
        {
            name.Insert(0, '_');
        }

        return name.Append(".quorate").ToString();
    }

    private static string? WindowsNameFault(string name)
    {
        if (name.Any(letter => letter < ' ' || Forbidden.Contains(letter)))
        {
            return $"it contains a control character or one of {Forbidden}, which Windows does not allow";
        }

        if (name[^1] is ' ' or '.')
        {
            return "it ends with a space or a dot, which Windows does not allow";
        }

        return IsDevice(name) ? "it is a reserved device name on Windows" : null;
    }

    private static bool IsDevice(string name)
    {
        var stem = name.Split('.')[0].TrimEnd(' ');
        return Devices.Contains(stem, StringComparer.OrdinalIgnoreCase);
    }

    private static bool IsPlain(SystemKind system, Rune rune) =>
        rune.Value >= ' ' && rune.Value != '/' && rune.Value != '%'
        && (system != SystemKind.Windows || rune.Value > 127 || !Forbidden.Contains((char)rune.Value));

    private static string Escaped(Rune rune) =>
        string.Concat(Encoding.UTF8.GetBytes(rune.ToString()).Select(value => $"%{value:X2}"));
}
