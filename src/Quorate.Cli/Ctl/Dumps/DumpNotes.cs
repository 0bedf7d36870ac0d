namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The warnings and other findings collected while a dump file is read.</summary>
internal sealed class DumpNotes
{
    private readonly OrderedDictionary<string, string> _warnings = [];

    /// <summary>
    /// Why the file may be incomplete; null if it appears complete. If this is set, it is unsafe to delete stored keys
    /// just because they are missing from the file.
    /// </summary>
    public string? Incomplete { get; set; }

    /// <summary>The names of nulls and empty collections, with their lines.</summary>
    public Dictionary<string, long> Empty { get; } = [];

    /// <summary>The names of settings whose values are not in the file. Their stored keys must not be pruned.</summary>
    public HashSet<string> Withheld { get; } = [];

    public IEnumerable<string> Warnings => _warnings.Values;

    /// <summary>The start of a message about a line. The pairs of a directory have the line 0.</summary>
    public static string At(long line) => line == 0 ? "" : $"line {line}: ";

    /// <summary>Records a warning with the first line that it applies to, and that line's name if given.</summary>
    public void Warn(long line, string warning, string? name = null)
    {
        if (!_warnings.ContainsKey(warning))
        {
            _warnings[warning] = $"{At(line)}{(name is null ? "" : $"{ExportNotes.Quote(name)}: ")}{warning}";
        }
    }
}
