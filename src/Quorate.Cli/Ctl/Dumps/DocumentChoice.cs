using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Selects one document of a file that may have several. Empty documents are not counted.</summary>
/// <param name="chosen">The value of <c>--document</c>, counted from 1; null if it was not given.</param>
internal sealed class DocumentChoice(long? chosen)
{
    private const int ListedMax = 10;

    private readonly List<string> _starts = [];
    private long _count;

    /// <summary>Records the start of a document, and returns whether to read it.</summary>
    public bool Enter(long line)
    {
        if (++_count <= ListedMax)
        {
            _starts.Add($"{_count} at line {line}");
        }

        return _count == (chosen ?? 1);
    }

    /// <summary>At the end of the file, rejects a choice that is missing or out of range.</summary>
    public void Validate()
    {
        if (chosen is null ? _count > 1 : _count > 0 && chosen > _count)
        {
            throw new InvalidDataException(
                $"it has {Plural.Of(_count, "document")} ({string.Join(", ", _starts)}"
                + $"{(_count > ListedMax ? ", ..." : "")}); choose one with --document N");
        }
    }
}
