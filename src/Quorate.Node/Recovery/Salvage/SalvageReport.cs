using Quorate.Storage;

namespace Quorate.Node;

/// <summary>What a salvage has found. Its properties are the JSON fields in docs/troubleshooting/recover.md.</summary>
internal sealed record SalvageReport(
    string DataDir,
    string? Backup,
    long Revision,
    long Keys,
    IReadOnlyList<DamageFinding> Damage,
    IReadOnlyList<LostVersion> Lost,
    IReadOnlyList<string> Gaps,
    IReadOnlyList<UncertainKey> Uncertain,
    IReadOnlyList<string> Notes)
{
    public bool Intact => Damage.Count + Gaps.Count == 0;

    /// <summary>Whether the WAL's end could not be verified. In JSON, one of the notes reports that.</summary>
    internal bool IsEndUnverified { get; init; }
}
