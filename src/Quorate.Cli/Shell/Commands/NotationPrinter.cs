using System.Text;
using Quorate.Cli.Ctl.Printing;
using Quorate.Client;

namespace Quorate.Cli.Shell.Commands;

/// <summary>
/// Prints like Permazen's shell: nothing for a write, the value for one key, and for a range the key and the value on
/// separate lines. Hex dumps have 32 bytes per line in groups of four, next to their text.
/// </summary>
internal sealed class NotationPrinter(ReplSession session, KeyParts parts = KeyParts.All)
    : LinePrinter(session.Call.Context.RawOut, parts)
{
    private const int RowBytes = 32;
    private const int GroupBytes = 4;
    private long _count;

    public KeyParts Parts { get; } = parts;

    /// <summary>Whether one key was asked for, so that its name is not printed.</summary>
    public bool IsOneKey { get; init; }

    /// <summary>Forces text in hexadecimal mode.</summary>
    public bool AsText { get; init; }

    /// <summary>Whether the value is printed as a counter.</summary>
    public bool IsCounter { get; init; }

    /// <inheritdoc/>
    public override void PrintKeys(IReadOnlyList<KeyValue> keys)
    {
        _count += keys.Count;
        if (Parts is KeyParts.Bytes or KeyParts.Count)
        {
            base.PrintKeys(keys);
            return;
        }

        foreach (var pair in keys)
        {
            PrintPair(pair);
        }
    }

    /// <inheritdoc/>
    public override void EndKeys(long count, bool more)
    {
        base.EndKeys(count, more);
        if (IsOneKey && _count == 0 && Parts is not (KeyParts.Bytes or KeyParts.Count))
        {
            session.Out.WriteLine(IsCounter ? $"{Counter.Decode(null)}" : "null");
        }
        else if (!IsOneKey && Parts is KeyParts.All or KeyParts.Keys)
        {
            session.Out.WriteLine($"Displayed {_count} key/value pairs");
        }
    }

    /// <inheritdoc/>
    public override void Print(PutAnswer response) => PrintKeys(response.Previous is { } previous ? [previous] : []);

    /// <inheritdoc/>
    public override void Print(DeleteAnswer response) => PrintKeys(response.Previous);

    private void PrintPair(KeyValue pair)
    {
        if (IsCounter)
        {
            session.Out.WriteLine($"{Counter.Decode(pair)}");
        }
        else if (IsOneKey || Parts == KeyParts.Values)
        {
            var shown = Parts == KeyParts.Keys ? pair.Key : pair.Value;
            session.Out.WriteLine(session.Notation.Write(shown.ToArray(), AsText));
        }
        else
        {
            PrintField('K', pair.Key.ToArray());
            if (Parts != KeyParts.Keys)
            {
                PrintField('V', pair.Value.ToArray());
            }
        }
    }

    private void PrintField(char what, byte[] bytes)
    {
        if (session.Notation.ShowsText(AsText))
        {
            session.Out.WriteLine($"{what} {session.Notation.Write(bytes, AsText)}");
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
