namespace Quorate.Client;

/// <summary>A way to hold a lock: the value of the caller's key, and the rule that makes the caller wait.</summary>
/// <param name="Value">The value of the caller's key.</param>
/// <param name="Blockers">
/// Given the other keys, oldest first, and the caller's own, selects keys of which at least one must change before the
/// caller can hold the lock. If it selects none, the caller holds it.
/// </param>
internal sealed record LockMode(Bytes Value, Func<IEnumerable<KeyValue>, KeyValue, IEnumerable<KeyValue>> Blockers)
{
    /// <summary>Waits for the previous key, so that a release wakes only one waiter.</summary>
    public static LockMode Exclusive { get; } = Counted(1);

    /// <summary>The exclusive mode of etcd's clients, for which any key under the name counts as a holder.</summary>
    public static LockMode Etcd { get; } = Exclusive with { CountsAllKeys = true };

    /// <summary>Waits for all older keys.</summary>
    public static LockMode Write { get; } = Exclusive with { Value = "write" };

    /// <summary>Waits for older writers, even waiting ones, so that readers cannot starve them.</summary>
    public static LockMode Read { get; } =
        new("read", static (others, own) => Older(others, own).Where(IsWriter).TakeLast(1));

    /// <summary>Waits for all older keys except those of readers.</summary>
    public static LockMode Upgradeable { get; } =
        new("upgradeable", static (others, own) => Older(others, own).Where(key => !IsReader(key)).TakeLast(1));

    /// <summary>
    /// Turns an upgradeable holder into a writer. It waits for the readers that may hold the lock: those that were
    /// written before the upgrade and are not behind a waiting writer. If such a reader does not hold the lock yet, it
    /// rewrites its key to move behind the upgrade.
    /// </summary>
    public static LockMode Upgraded { get; } = new(Write.Value, static (others, own) => others
        .TakeWhile(key => !IsWriter(key)).Where(key => IsReader(key) && key.ModRevision < own.ModRevision).TakeLast(1));

    /// <summary>Whether keys that do not end in a lease ID block the caller too.</summary>
    public bool CountsAllKeys { get; private init; }

    /// <summary>Whether the values of other keys matter, as they do for a reader-writer lock.</summary>
    public bool ReadsValues => !CountsAllKeys && !Value.IsEmpty;

    /// <summary>Waits until fewer than <paramref name="count"/> older keys are left.</summary>
    public static LockMode Counted(int count) => new(Bytes.Empty, (others, own) =>
        Older(others, own).Count() < count ? [] : Older(others, own).TakeLast(count));

    /// <summary>Whether a waiting reader is blocked by an upgrade that is in turn waiting for that reader.</summary>
    public static bool MustYield(KeyValue own, KeyValue blocker) =>
        IsReader(own) && blocker.ModRevision > own.ModRevision;

    private static IEnumerable<KeyValue> Older(IEnumerable<KeyValue> others, KeyValue own) =>
        others.TakeWhile(key => key.CreateRevision < own.CreateRevision);

    private static bool IsReader(KeyValue key) => key.Value == Read.Value;

    private static bool IsWriter(KeyValue key) => key.Value == Write.Value;
}
