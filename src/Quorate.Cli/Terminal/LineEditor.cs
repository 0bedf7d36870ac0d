using System.Globalization;

namespace Quorate.Cli.Terminal;

/// <summary>The action that a key press requests.</summary>
internal enum EditResult
{
    /// <summary>Editing continues.</summary>
    Editing,

    /// <summary>The line is complete; call <see cref="LineEditor.TakeLine"/>.</summary>
    Entered,

    /// <summary>The user asked to complete the word before the cursor.</summary>
    Completing,

    /// <summary>The user cancelled the line or the running command.</summary>
    Interrupted,

    /// <summary>The user asked to exit.</summary>
    Quit,
}

/// <summary>A line editor with a cursor, a history and readline's key bindings. It does no terminal I/O.</summary>
/// <param name="history">The previously entered lines, oldest first.</param>
/// <param name="charsMax">How long a line may be.</param>
internal sealed class LineEditor(IEnumerable<string>? history = null, int charsMax = LineEditor.UsualCharsMax)
{
    private const int UsualCharsMax = 200;
    private const int HistoryMax = 1000;
    private readonly List<string> _history = [.. history ?? []];
    private int _recalled = history?.Count() ?? 0;
    private string _draft = "";
    private string _cut = "";

    public string Text { get; private set; } = "";

    /// <summary>The entered lines, oldest first.</summary>
    public IReadOnlyList<string> History => _history;

    public int Cursor { get; private set; }

    /// <summary>Whether input was dropped because the line is too long, so that the text is incomplete.</summary>
    public bool IsCut { get; private set; }

    public EditResult Press(ConsoleKeyInfo key)
    {
        // Accept Enter with any modifier. If it was typed before the prompt appeared, it arrives as a line feed, which
        // the console reports as Ctrl-Enter.
        if (key.Key == ConsoleKey.Enter)
        {
            return EditResult.Entered;
        }

        if ((key.Modifiers & ConsoleModifiers.Control) != 0)
        {
            return PressControl(key.Key);
        }

        if ((key.Modifiers & ConsoleModifiers.Alt) != 0)
        {
            PressAlt(key.Key);
            return EditResult.Editing;
        }

        switch (key.Key)
        {
            case ConsoleKey.Tab:
                return EditResult.Completing;
            case ConsoleKey.UpArrow:
                Recall(-1);
                break;
            case ConsoleKey.DownArrow:
                Recall(+1);
                break;
            default:
                EditOrInsert(key);
                break;
        }

        return EditResult.Editing;
    }

    /// <summary>The finished line; the editor is empty afterwards.</summary>
    /// <param name="remembers">Whether the line is added to the history.</param>
    public string TakeLine(bool remembers = true)
    {
        var line = Text.Trim();
        if (remembers && line.Length > 0 && (_history.Count == 0 || _history[^1] != line))
        {
            _history.Add(line);
            _history.RemoveRange(0, Math.Max(0, _history.Count - HistoryMax));
        }

        Clear();
        return line;
    }

    /// <summary>Discards the line and resets the position in the history.</summary>
    public void Clear()
    {
        _recalled = _history.Count;
        _draft = "";
        IsCut = false;
        Set("");
    }

    /// <summary>
    /// Extends the word before the cursor to the candidates' common prefix. A single candidate also gets a trailing
    /// space, unless it ends with a slash. Returns false if nothing changed.
    /// </summary>
    /// <param name="candidates">Whole words that could replace the current one.</param>
    /// <param name="wordStart">Where the word starts; by default, after the last space.</param>
    public bool TryComplete(IReadOnlyList<string> candidates, int? wordStart = null)
    {
        if (candidates.Count == 0)
        {
            return false;
        }

        var shared = candidates.Aggregate((one, other) => one[..SharedLength(one, other)]);
        var start = wordStart ?? Text.LastIndexOf(' ', Math.Max(0, Cursor - 1)) + 1;
        var completed = candidates.Count == 1 && !shared.EndsWith('/') ? $"{shared} " : shared;
        if (start > Cursor || completed.Length <= Cursor - start)
        {
            return false;
        }

        var rest = Text[Cursor..];
        Remove(start, Cursor);
        Insert(completed, rest.StartsWith(' ') && completed.EndsWith(' ') ? 1 : 0);
        return true;
    }

    private static int SharedLength(string one, string other)
    {
        var length = one.AsSpan().CommonPrefixLength(other);
        return length > 0 && char.IsHighSurrogate(one[length - 1]) ? length - 1 : length;
    }

    private EditResult PressControl(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.C:
                return EditResult.Interrupted;
            case ConsoleKey.D when Text.Length == 0:
                return EditResult.Quit;
            case ConsoleKey.D:
                Remove(Cursor, AfterCharacter);
                break;
            case ConsoleKey.H or ConsoleKey.Backspace:
                Remove(BeforeCharacter, Cursor);
                break;
            case ConsoleKey.U:
                Cut(0, Cursor);
                break;
            case ConsoleKey.K:
                Cut(Cursor, Text.Length);
                break;
            case ConsoleKey.W:
                Cut(BeforeWord, Cursor);
                break;
            case ConsoleKey.Y:
                Insert(_cut);
                break;
            case ConsoleKey.P:
                Recall(-1);
                break;
            case ConsoleKey.N:
                Recall(+1);
                break;
            default:
                Cursor = key switch
                {
                    ConsoleKey.A => 0,
                    ConsoleKey.E => Text.Length,
                    ConsoleKey.B => BeforeCharacter,
                    ConsoleKey.F => AfterCharacter,
                    ConsoleKey.LeftArrow => BeforeWord,
                    ConsoleKey.RightArrow => AfterWord,
                    _ => Cursor,
                };
                break;
        }

        return EditResult.Editing;
    }

    private void PressAlt(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.B or ConsoleKey.LeftArrow:
                Cursor = BeforeWord;
                break;
            case ConsoleKey.F or ConsoleKey.RightArrow:
                Cursor = AfterWord;
                break;
            case ConsoleKey.D:
                Cut(Cursor, AfterWord);
                break;
            case ConsoleKey.Backspace:
                Cut(BeforeWord, Cursor);
                break;
        }
    }

    private void EditOrInsert(ConsoleKeyInfo key)
    {
        switch (key.Key)
        {
            case ConsoleKey.Backspace:
                Remove(BeforeCharacter, Cursor);
                return;
            case ConsoleKey.Delete:
                Remove(Cursor, AfterCharacter);
                return;
        }

        Cursor = key.Key switch
        {
            ConsoleKey.LeftArrow => BeforeCharacter,
            ConsoleKey.RightArrow => AfterCharacter,
            ConsoleKey.Home => 0,
            ConsoleKey.End => Text.Length,
            _ => Cursor,
        };
        if (!char.IsControl(key.KeyChar))
        {
            Insert($"{key.KeyChar}");
        }
    }

    // The cursor moves by grapheme clusters, which may consist of several chars.
    private int BeforeCharacter =>
        StringInfo.ParseCombiningCharacters(Text).LastOrDefault(start => start < Cursor, defaultValue: 0);

    private int AfterCharacter => Cursor + StringInfo.GetNextTextElementLength(Text, Cursor);

    private int BeforeWord
    {
        get
        {
            var end = Text.AsSpan(0, Cursor).TrimEnd(' ').Length;
            return Text.AsSpan(0, end).LastIndexOf(' ') + 1;
        }
    }

    private int AfterWord
    {
        get
        {
            var start = Text.Length - Text.AsSpan(Cursor).TrimStart(' ').Length;
            var length = Text.AsSpan(start).IndexOf(' ');
            return length < 0 ? Text.Length : start + length;
        }
    }

    private void Insert(string text, int over = 0)
    {
        if (Text.Length + text.Length - over > charsMax)
        {
            IsCut = true;
            return;
        }

        Text = Text.Remove(Cursor, over).Insert(Cursor, text);
        Cursor += text.Length;
    }

    private void Cut(int start, int end)
    {
        if (end > start)
        {
            _cut = Text[start..end];
            Remove(start, end);
        }
    }

    private void Remove(int start, int end)
    {
        Text = Text.Remove(start, end - start);
        Cursor = start;
    }

    // Shows an older or newer line from the history. The unfinished line is saved, and is restored when the user moves
    // past the newest entry.
    private void Recall(int step)
    {
        if (_recalled == _history.Count)
        {
            _draft = Text;
        }

        _recalled = Math.Clamp(_recalled + step, 0, _history.Count);
        Set(_recalled < _history.Count ? _history[_recalled] : _draft);
    }

    private void Set(string text)
    {
        Text = text;
        Cursor = text.Length;
    }
}
