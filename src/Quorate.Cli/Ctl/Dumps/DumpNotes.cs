namespace Quorate.Cli.Ctl.Dumps;

/// <summary>What reading a file has found besides its pairs.</summary>
internal sealed class DumpNotes
{
    private readonly OrderedDictionary<string, long> _warnings = [];

    /// <summary>Why the file must not decide which keys are deleted; null if it may.</summary>
    public string? Incomplete { get; set; }

    public IEnumerable<string> Warnings => _warnings.Select(warning => $"line {warning.Value}: {warning.Key}");

    /// <summary>Records a warning with the first line that it applies to.</summary>
    public void Warn(long line, string warning) => _warnings.TryAdd(warning, line);
}
