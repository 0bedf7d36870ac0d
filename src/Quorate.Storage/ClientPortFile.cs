using System.Globalization;
using System.Text;

namespace Quorate.Storage;

/// <summary>
/// The file <c>client-port</c>, which remembers the loopback port that a node chose because no client URL was
/// configured. Without the file, the node chooses again. See docs/format/directory.md.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClientPortFile
{
    /// <summary>The file's name in a data directory.</summary>
    public const string Name = "client-port";

    private const int LengthMax = 8;

    /// <summary>Reads the saved port; null if the file is missing or invalid.</summary>
    public static int? Read(IFileSystem files, string directory)
    {
        ArgumentNullException.ThrowIfNull(files);
        var path = Path.Join(directory, Name);
        if (!files.FileExists(path))
        {
            return null;
        }

        using var file = files.Open(path, writable: false);
        var bytes = new byte[LengthMax];
        var length = file.Read(0, bytes);
        var text = Encoding.ASCII.GetString(bytes, 0, length).TrimEnd('\n');
        if (!ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        return port > 0 ? port : null;
    }

    /// <summary>Saves a port atomically and durably. The caller holds the directory's lock.</summary>
    public static void Write(IFileSystem files, string directory, int port)
    {
        ArgumentNullException.ThrowIfNull(files);
        AtomicFile.Write(
            files, directory, Name, Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{port}\n")));
    }
}
