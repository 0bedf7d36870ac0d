namespace Quorate.Cli.Ctl.Dumps;

/// <summary>The warnings and other findings collected while a dump file is read.</summary>
internal sealed class DumpNotes
{
    private readonly OrderedDictionary<string, long> _warnings = [];

    /// <summary>
    /// Why the file may be incomplete; null if it appears complete. If this is set, it is unsafe to delete stored keys
    /// just because they are missing from the file.
    /// </summary>
    public string? Incomplete { get; set; }

    public IEnumerable<string> Warnings => _warnings.Select(warning => $"line {warning.Value}: {warning.Key}");

    /// <summary>Records a warning with the first line that it applies to.</summary>
    public void Warn(long line, string warning) => _warnings.TryAdd(warning, line);
}
