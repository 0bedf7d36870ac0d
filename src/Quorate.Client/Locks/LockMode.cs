namespace Quorate.Client;

/// <summary>A way to hold a lock: the value of the caller's key, and the rule that makes the caller wait.</summary>
/// <param name="Value">The value of the caller's key.</param>
/// <param name="Blockers">
/// Takes the other keys in the queue (oldest first) and the caller's key, and returns the keys to wait for. At least
/// one of those must change before the caller can hold the lock. An empty result means that the caller holds it.
/// </param>
internal sealed record LockMode(Bytes Value, Func<IEnumerable<KeyValue>, KeyValue, IEnumerable<KeyValue>> Blockers)
{
    /// <summary>
    /// An exclusive lock. Each waiter watches only the key just ahead of it, so a release wakes only one waiter.
    /// </summary>
    public static LockMode Exclusive { get; } = Counted(1);

    /// <summary>
    /// An exclusive lock as etcd's clients implement it: every older key under the lock's prefix blocks the caller,
    /// even a key that does not end in a lease ID.
    /// </summary>
    public static LockMode Etcd { get; } = Exclusive with { CountsAllKeys = true };

    /// <summary>A write lock, which waits until all older keys in the queue are gone.</summary>
    public static LockMode Write { get; } = Exclusive with { Value = "write" };

    /// <summary>
    /// A read lock. It waits for all earlier writers, including those still queued, so that readers cannot starve
    /// writers.
    /// </summary>
    public static LockMode Read { get; } =
        new("read", static (others, own) => Older(others, own).Where(IsWriter).TakeLast(1));

    /// <summary>
    /// An upgradeable read lock. It waits for everyone ahead of it in the queue, except plain readers.
    /// </summary>
    public static LockMode Upgradeable { get; } =
        new("upgradeable", static (others, own) => Older(others, own).Where(key => !IsReader(key)).TakeLast(1));

    /// <summary>
    /// A read lock that is being upgraded to a write lock. It waits for each reader that wrote its key before the
    /// upgrade and is not queued behind a writer, because that reader may hold the lock. If that reader is in fact
    /// waiting for the upgrade, it avoids a deadlock by writing its key again. The upgrade then stops waiting for it.
    /// </summary>
    public static LockMode Upgraded { get; } = new(Write.Value, static (others, own) => others
        .TakeWhile(key => !IsWriter(key)).Where(key => IsReader(key) && key.ModRevision < own.ModRevision).TakeLast(1));

    /// <summary>
    /// Whether any key under the lock's prefix can block the caller. If false, only keys that end in a lease ID can.
    /// </summary>
    public bool CountsAllKeys { get; private init; }

    /// <summary>Whether the values of other keys matter, as they do for a reader-writer lock.</summary>
    public bool ReadsValues => !CountsAllKeys && !Value.IsEmpty;

    /// <summary>
    /// Creates a semaphore mode, which waits until fewer than <paramref name="count"/> older keys are left.
    /// </summary>
    public static LockMode Counted(int count) => new(Bytes.Empty, (others, own) =>
        Older(others, own).Count() < count ? [] : Older(others, own).TakeLast(count));

    /// <summary>
    /// Whether a reader and a lock upgrade are waiting for each other. If so, the reader must rewrite its key to let
    /// the upgrade go first.
    /// </summary>
    public static bool MustYield(KeyValue own, KeyValue blocker) =>
        IsReader(own) && blocker.ModRevision > own.ModRevision;

    private static IEnumerable<KeyValue> Older(IEnumerable<KeyValue> others, KeyValue own) =>
        others.TakeWhile(key => key.CreateRevision < own.CreateRevision);

    private static bool IsReader(KeyValue key) => key.Value == Read.Value;

    private static bool IsWriter(KeyValue key) => key.Value == Write.Value;
}
