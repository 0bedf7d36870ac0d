using Quorate.Client;

namespace Quorate.Cli.Ctl.History;

/// <summary>What happens to a key.</summary>
internal enum ChangeKind
{
    Add,
    Change,
    Delete,
}

/// <summary>Classifies changes and differences.</summary>
internal static class ChangeKinds
{
    public static ChangeKind Of(KeyDifference difference) =>
        difference.After is null ? ChangeKind.Delete : difference.Before is null ? ChangeKind.Add : ChangeKind.Change;

    // The previous version may be missing because it was compacted.
    public static ChangeKind Of(KeyChange change) =>
        change.After is null ? ChangeKind.Delete : change.After.Version == 1 ? ChangeKind.Add : ChangeKind.Change;
}
