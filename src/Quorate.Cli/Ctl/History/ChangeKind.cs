using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>What happens to a key.</summary>
internal enum ChangeKind
{
    Add,
    Change,
    Delete,
}

/// <summary>Classifies a key's history entry or diff as an add, a change or a delete.</summary>
internal static class ChangeKinds
{
    public static ChangeKind Of(KeyDifference difference) =>
        difference.After is null ? ChangeKind.Delete : difference.Before is null ? ChangeKind.Add : ChangeKind.Change;

    // Detects a new key by its version number, because the previous version may be missing after a compaction.
    public static ChangeKind Of(KeyChange change) =>
        change.After is null ? ChangeKind.Delete : change.After.Version == 1 ? ChangeKind.Add : ChangeKind.Change;
}
