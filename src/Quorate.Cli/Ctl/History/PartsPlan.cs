using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>
/// Sums up the dry runs of the parts of an edit. It keeps only samples of their keys, so its size does not grow with
/// that of the edit.
/// </summary>
internal sealed class PartsPlan
{
    private const int SkippedMax = 1000, WarningsMax = 10;

    private readonly List<SkippedKey> _skipped = [];
    private readonly List<string> _warnings = [];
    private readonly Dictionary<ChangeKind, int> _counts = [];
    private long _skippedCount;

    /// <summary>The parts that write, and always the last one, which releases the history.</summary>
    public List<Part> Parts { get; } = [];

    /// <summary>The first few changes of each kind.</summary>
    public List<KeyDifference> Samples { get; } = [];

    /// <summary>The dry run of the first part, without its changes.</summary>
    public EditAnswer? First { get; private set; }

    /// <summary>The number of keys to write or delete.</summary>
    public long Keys { get; private set; }

    /// <summary>The number of revisions to write.</summary>
    public int Revisions => Parts.Count(static part => part.Keys > 0);

    public EditPreview Preview => new(CountOf(ChangeKind.Delete), CountOf(ChangeKind.Change), CountOf(ChangeKind.Add))
    {
        Skipped = _skipped,
        Unlisted = _skippedCount - _skipped.Count,
        Warnings = _warnings,
    };

    /// <summary>Adds the dry run of the part that a cursor selects.</summary>
    public void Add(Bytes cursor, EditAnswer dryRun)
    {
        First ??= dryRun with { Differences = [] };
        Keys += dryRun.Differences.Count;
        if (dryRun.Differences.Count > 0 || dryRun.Cursor.IsEmpty)
        {
            Parts.Add(new Part(cursor, dryRun.Preview, dryRun.Differences.Count));
        }

        foreach (var difference in dryRun.Differences)
        {
            var kind = ChangeKinds.Of(difference);
            _counts[kind] = CountOf(kind) + 1;
            if (_counts[kind] <= DiffPrinter.KeysMax)
            {
                Samples.Add(difference);
            }
        }

        _skippedCount += dryRun.SkippedCount;
        _skipped.AddRange(dryRun.SkippedKeys.Take(SkippedMax - _skipped.Count));
        _warnings.AddRange([.. dryRun.Warnings.Except(_warnings).Take(WarningsMax - _warnings.Count)]);
    }

    private int CountOf(ChangeKind kind) => _counts.GetValueOrDefault(kind);

    /// <summary>What is needed to write one part.</summary>
    public sealed record Part(Bytes Cursor, Bytes Preview, int Keys);
}
