using System.Globalization;

namespace Quorate.Storage;

/// <summary>
/// The names of the log, the snapshot folder and the peer file that belong to one identity of a node. Each new identity
/// gets a new numbered set of these, called a generation, in the same data directory. Replacing the <c>identity</c>
/// file then switches to the new set atomically.
/// </summary>
internal readonly record struct DirectoryLife(int Number)
{
    public static readonly DirectoryLife First = new(1);

    private const string LogName = "wal";
    private const string SnapshotsName = "snapshots";
    private const string NotesName = "peers";

    /// <summary>The folder of the log.</summary>
    public string Wal => NameOf(LogName);

    /// <summary>The folder of the snapshots.</summary>
    public string Snapshots => NameOf(SnapshotsName);

    /// <summary>The file with the peers' directory ids.</summary>
    public string Peers => NameOf(NotesName);

    /// <summary>The generation that a file name belongs to, or null.</summary>
    public static DirectoryLife? Of(string name)
    {
        foreach (var kind in new[] { LogName, SnapshotsName, NotesName })
        {
            if (name == kind)
            {
                return First;
            }

            // Later generations have a suffix, as in "wal-2". Only the exact form that NameOf writes counts.
            if (name.StartsWith(kind + "-", StringComparison.Ordinal)
                && TryReadNumber(name.AsSpan(kind.Length + 1), out var number)
                && new DirectoryLife(number).NameOf(kind) == name)
            {
                return new DirectoryLife(number);
            }
        }

        return null;
    }

    /// <summary>Parses the generation number in a file name.</summary>
    public static bool TryReadNumber(ReadOnlySpan<char> text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number > 0;

    public override string ToString() => $"life {Number}";

    private string NameOf(string kind) =>
        Number == 1 ? kind : string.Create(CultureInfo.InvariantCulture, $"{kind}-{Number}");
}
