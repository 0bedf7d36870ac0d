using System.Text;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>
/// Prints key/value pairs like Permazen, with the key and the value on separate lines. Hex dumps have 32 bytes per line
/// in groups of four, next to their text.
/// </summary>
internal sealed class RangePrinter(ReplSession session, bool asText, bool keysOnly)
{
    private const int RowBytes = 32;
    private const int GroupBytes = 4;
    private long _count;

    public void Print(KeyValue pair)
    {
        Print('K', pair.Key.ToArray());
        if (!keysOnly)
        {
            Print('V', pair.Value.ToArray());
        }

        _count++;
    }

    /// <summary>Prints the number of pairs.</summary>
    public void End() => session.Out.WriteLine($"Displayed {_count} key/value pairs");

    private void Print(char what, byte[] bytes)
    {
        if (session.Notation.ShowsText(asText))
        {
            session.Out.WriteLine($"{what} {session.Notation.Write(bytes, asText)}");
            return;
        }

        foreach (var row in bytes.Chunk(RowBytes))
        {
            session.Out.WriteLine($"{what} {Groups(row)}   {string.Concat(row.Select(Character))}");
        }
    }

    private static string Groups(byte[] row)
    {
        var text = new StringBuilder();
        for (var i = 0; i < RowBytes; i++)
        {
            text.Append(i < row.Length ? $"{row[i]:x2}" : "  ").Append(i % GroupBytes == GroupBytes - 1 ? " " : "");
        }

        return $"{text}";
    }

    private static char Character(byte one) => one is >= 0x20 and < 0x7f ? (char)one : '.';
}
