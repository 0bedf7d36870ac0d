namespace Quorate.Cli.Terminal;

/// <summary>Writes help text that fits a terminal of 80 columns.</summary>
internal sealed class HelpWriter(TextWriter output)
{
    public const string Indent = "  ";

    /// <summary>The column at which the descriptions of flags and arguments start.</summary>
    public const int FlagColumn = 28;

    private const int Width = 79;

    /// <summary>Writes a line without wrapping it.</summary>
    public void Line(string text = "") => output.WriteLine(text);

    /// <summary>Starts a section.</summary>
    public void Heading(string title)
    {
        Line();
        Paragraph(title);
    }

    /// <summary>Writes a term and its description, which starts on the next line if the term is too long.</summary>
    public void Term(string term, string description, int column = FlagColumn)
    {
        var first = Indent + term;
        if (first.Length + Indent.Length > column)
        {
            Line(first);
            first = "";
        }

        Paragraph(description, first.PadRight(column));
    }

    /// <summary>Wraps text between words, but keeps "[default: ...]" and "[env: ...]" whole if they fit.</summary>
    /// <param name="text">The text.</param>
    /// <param name="first">What precedes the text on its first line. Later lines are indented as far.</param>
    public void Paragraph(string text, string first = "")
    {
        var parts = text.Replace(" [default: ", "\n[default: ").Replace(" [env: ", "\n[env: ").Split('\n');
        var notes = parts.Skip(1).SelectMany(note => first.Length + note.Length > Width ? note.Split(' ') : [note]);
        var line = first;
        foreach (var word in parts[0].Split(' ').Concat(notes))
        {
            if (line.Length + word.Length > Width && line.Length > first.Length)
            {
                Line(line.TrimEnd());

                // A word that is too long for the column starts further left.
                line = new string(' ', Math.Clamp(Width - word.Length, 0, first.Length));
            }

            line += $"{word} ";
        }

        Line(line.TrimEnd());
    }
}
