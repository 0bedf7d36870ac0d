using System.Buffers;

namespace Quorate.Mvcc;

/// <summary>
/// An immutable view of the store at one revision. Any thread may use it, but only one at a time. It holds memory until
/// it is disposed, but never blocks the state machine from applying entries.
/// </summary>
public sealed class ReadView : IDisposable
{
    private readonly RootBoard _board;
    private readonly PinTable.Slot _slot;
    private StoreRoot? _root;
    private SegmentSet? _scanned;

    internal ReadView(RootBoard board)
    {
        _board = board;
        _root = board.Pin(out _slot);
    }

    /// <summary>The store's revision in this view.</summary>
    public Revision Revision => Root.Revision;

    /// <summary>The least revision that can be read; -1 before the first compaction.</summary>
    public Revision CompactRevision => Root.CompactRevision;

    /// <summary>The last entry applied in this view.</summary>
    public AppliedId Applied => Root.Applied;

    /// <summary>The rolling hash that members use to compare their state, as of <see cref="Applied"/>.</summary>
    public ulong Hash => Root.Hash;

    /// <summary>
    /// The values of <c>Hash</c> at <see cref="Applied"/> and at some earlier log indexes, so that members at different
    /// indexes can compare their state.
    /// </summary>
    public HashMarks Marks => Root.Marks;

    /// <summary>The replicated members in this view.</summary>
    public MemberTable Members => Root.Members;

    /// <summary>The replicated alarms in this view.</summary>
    public AlarmTable Alarms => Root.Tables.Alarms;

    /// <summary>The replicated leases in this view.</summary>
    public LeaseTable Leases => Root.Tables.Leases;

    /// <summary>The replicated request ids in this view, which are used to recognize retried writes.</summary>
    public SessionTable Sessions => Root.Tables.Sessions;

    /// <summary>
    /// The revisions that open transactions protect from compaction, and the keys that they have reserved.
    /// </summary>
    public ClaimTable Claims => Root.Tables.Claims;

    /// <summary>Whether a downgrade is enabled in this view.</summary>
    public bool IsDowngradeEnabled => DowngradeTable.IsEnabledIn(Root.Tables);

    /// <summary>The size of the store in this view.</summary>
    public StateMachineStats Stats => Root.Stats;

    /// <summary>The replicated users and roles in this view.</summary>
    internal AuthTable Auth => Root.Tables.Auth;

    internal StoreRoot Root
    {
        get
        {
            ObjectDisposedException.ThrowIf(_root is null, this);
            return _root;
        }
    }

    /// <inheritdoc cref="StoreRoot.HistoryStart"/>
    internal long HistoryStart => Root.HistoryStart;

    internal IRecordChunks Chunks => _board.Log.Chunks;

    /// <summary>The permissions that the view is restricted to; null if it shows all keys.</summary>
    internal UserPermissions? Scope { get; private set; }

    /// <summary>Locates the values of this view.</summary>
    internal SegmentSet? Segments => _scanned ?? Root.Segments;

    internal KvReader Reader => new(_board.Index, Root.IndexRoot, Segments, Scope);

    /// <summary>
    /// Reads old key versions, including those that a retention policy has protected from compaction.
    /// </summary>
    internal HistoryReader History => new(this);

    /// <summary>A reader that ignores the user's permissions. What it reads must not reach the client.</summary>
    internal KvReader UnrestrictedReader => new(_board.Index, Root.IndexRoot, Segments);

    /// <summary>
    /// Hides the keys that a user may not read. Looking up a hidden key finds nothing. Reading a range, or the whole
    /// store, throws if it could include a hidden key, even if no such key exists.
    /// </summary>
    internal void RestrictTo(UserPermissions? user) => Scope ??= user is { IsRoot: false } ? user : null;

    /// <summary>Declares that many values will be read; see <see cref="SegmentSet.IsForScan"/>.</summary>
    internal void UseForScan() =>
        _scanned ??= Root.Segments is { } segments ? segments with { IsForScan = true } : null;

    /// <summary>Makes this view look as if the store had been compacted at a later revision.</summary>
    internal void HideHistoryBefore(Revision revision) => _root = Root.WithoutHistoryBefore(revision);

    /// <summary>Whether a key is within <see cref="Scope"/>.</summary>
    internal bool Shows(ReadOnlySpan<byte> key) => Scope is null || Scope.CanRead(key, []);

    /// <summary>Reads one key at the view's revision.</summary>
    public unsafe bool TryGet(ReadOnlySpan<byte> key, out KeyValue kv)
    {
        var record = Reader.Find(key, KvReader.Newest);
        using var values = new ValueReader(Segments);
        kv = record is null ? default : values.Show(record).ToKeyValue();
        return record is not null;
    }

    /// <summary>Whether these queries may need uncached values from disk; see <see cref="ColdProbe"/>.</summary>
    internal unsafe bool IsCold(params ReadOnlySpan<RangeQuery> queries)
    {
        var root = Root;
        if (root.Segments is not { Files.Length: > 0 })
        {
            return false;
        }

        if (queries is [{ RangeEnd.IsEmpty: true, Revision: <= 0, KeysOnly: false, CountOnly: false } get])
        {
            // A plain get of one key needs only a lookup, and no probe.
            var record = Reader.Find(get.Key.Span, KvReader.Newest);
            return record is not null && !ValueReader.TryPrefetch(root.Segments, record);
        }

        var probe = new ColdProbe();
        foreach (var query in queries)
        {
            probe.Probe(Reader, query, root.Revision, OldestFor(query));
        }

        return probe.IsCold;
    }

    /// <summary>
    /// The oldest revision that a query can read, which is normally the compact revision. Retention policies can keep
    /// older history for some keys, but only a query with <c>ReadsKeptHistory</c> can read it.
    /// </summary>
    internal Revision OldestFor(in RangeQuery query) =>
        query.ReadsKeptHistory ? new(History.FloorOf(query.Key.Span, query.RangeEnd.Span)) : Root.ReadFloors.Of(query);

    /// <summary>Reads a key or a range of keys. Errors are reported in the result.</summary>
    public RangeResult Range(in RangeQuery query)
    {
        var root = Root;
        return RangeReader.Read(Reader, query, root.Revision, OldestFor(query));
    }

    /// <summary>
    /// Reads a range into a sink, without copying. If the sink is full, the read can be resumed with the result's
    /// cursor, in this view or in a later one at the same revision.
    /// </summary>
    public RangeResult Range(in RangeQuery query, IRangeSink sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        var root = Root;
        return RangeReader.Read(Reader, query, root.Revision, OldestFor(query), sink);
    }

    /// <summary>
    /// Runs a read-only transaction (<see cref="TxnCommand.OnlyReads"/>), with the same result as if it went through
    /// the log.
    /// </summary>
    /// <exception cref="ArgumentException">The transaction has an operation that is not a read.</exception>
    public ApplyResult Run(TxnCommand txn)
    {
        ArgumentNullException.ThrowIfNull(txn);
        var result = Plan(txn);
        return result.Pending?.Complete(result, Reader) ?? result;
    }

    /// <summary>
    /// Like <see cref="Run"/>, but does not read the ranges of the chosen branch. They are returned in
    /// <see cref="ApplyResult.Pending"/>, to be read later.
    /// </summary>
    internal ApplyResult Plan(TxnCommand txn)
    {
        if (!txn.OnlyReads())
        {
            throw new ArgumentException("A view can run only a transaction that consists of reads.", nameof(txn));
        }

        var root = Root;
        var conditions = new TxnConditions(Reader, root.Revision);
        var succeeded = conditions.Holds(txn.Compares);
        var position = new ReadPosition(root.Revision, Changes: 0);
        var reads = new List<OperationResult>();
        foreach (var range in (succeeded ? txn.Success : txn.Failure).Cast<TxnOperation.Range>())
        {
            var error = conditions.ValidateRevision(range.Query.Revision, root.ReadFloors.Of(range.Query));
            if (error != ApplyError.None)
            {
                return new ApplyResult { Error = error, Revision = root.Revision };
            }

            reads.Add(PendingRead.OfRange(range.Query, position));
        }

        return new ApplyResult { Revision = root.Revision, Pending = new(new TxnResult(succeeded, reads)) };
    }

    /// <summary>Checks a transaction's reads for conflicts, as if its commit were the next entry.</summary>
    /// <param name="since">The revision at which the transaction read.</param>
    /// <param name="reads">The key ranges that the transaction read.</param>
    public ApplyResult Check(Revision since, IReadOnlyList<KeySpan> reads)
    {
        ArgumentNullException.ThrowIfNull(reads);
        var finder = new ConflictFinder(Reader, Root.Records, Revision, Root.ReadFloors);
        return finder.Check(since, reads) with { Revision = Revision };
    }

    /// <summary>Returns sorted copies of the keys that are attached to any of the given leases.</summary>
    public IReadOnlyList<byte[]> FindLeased(IEnumerable<long> leases)
    {
        List<byte[]> found = [.. leases.Distinct().SelectMany(KeysOf).Select(static entry => entry.Key.ToArray())];
        found.Sort(static (one, other) => one.AsSpan().SequenceCompareTo(other));
        return found;
    }

    /// <inheritdoc cref="LeaseKeys.Version.Of"/>
    internal LeaseKeys.Entry[] KeysOf(long lease) =>
        Scope is null ? Root.Leased.Of(lease) : Array.FindAll(Root.Leased.Of(lease), entry => Shows(entry.Key));

    /// <summary>Passes the changes from a revision onward to a sink, in order, until it accepts no more.</summary>
    /// <param name="from">The first revision to read; not below <see cref="CompactRevision"/>.</param>
    /// <param name="sink">Receives the changes.</param>
    /// <param name="next">The revision to resume from.</param>
    /// <returns>An error if the revision is compacted. A future revision just has no changes yet.</returns>
    public ReadError ReadChanges(long from, IChangeSink sink, out long next)
    {
        ArgumentNullException.ThrowIfNull(sink);
        var root = WholeRoot();
        next = from;
        if (from < root.CompactRevision.Value)
        {
            return ReadError.Compacted;
        }

        using var changes = ChangeReader.OfLog(this, from, root.CompactRevision.Value);
        while (changes.MoveNext())
        {
            if (!sink.TryTake(changes.Current))
            {
                next = changes.Revision;
                return ReadError.None;
            }
        }

        next = Math.Max(from, root.Revision.Value + 1);
        return ReadError.None;
    }

    /// <summary>
    /// Starts a scan that computes etcd's hash of all key versions up to a revision; 0 means this view's revision. The
    /// view must stay open until the scan has finished.
    /// </summary>
    /// <returns>Null when the revision cannot be read; <paramref name="error"/> says why.</returns>
    public KvHashScan? BeginHash(long revision, out ReadError error)
    {
        var root = WholeRoot();
        error = RangeReader.ValidateRevision(revision, root.Revision, root.CompactRevision);
        if (error != ReadError.None)
        {
            return null;
        }

        return new KvHashScan(this, revision == 0 ? root.Revision.Value : revision);
    }

    /// <summary>Copies of all versions that compaction has not discarded, oldest first.</summary>
    public IEnumerable<KeyVersion> ReadVersions() =>
        ReadVersions(static (_, _) => true).Select(static one => one.Version);

    /// <summary>
    /// Lists key versions; by default, all that are not compacted. The <c>readsValue</c> callback gets each version's
    /// revision and sub-revision, and returns whether to read its value too.
    /// </summary>
    internal IEnumerable<(KeyVersion Version, int ValueLength)> ReadVersions(
        Func<long, uint, bool> readsValue, VersionSet set = VersionSet.Uncompacted) =>
        ReadVersions(readsValue, set, firstRevision: 0, reusesBuffer: false);

    /// <summary>Lists key versions whose keys and values are valid only until the next one is read.</summary>
    internal IEnumerable<(KeyVersion Version, int ValueLength)> ScanVersions(
        bool withValues, VersionSet set, long firstRevision = 0) =>
        ReadVersions((_, _) => withValues, set, firstRevision, reusesBuffer: true);

    private IEnumerable<(KeyVersion Version, int ValueLength)> ReadVersions(
        Func<long, uint, bool> readsValue, VersionSet set, long firstRevision, bool reusesBuffer)
    {
        var scan = RecordScan.From(WholeRoot().Records, firstRevision);
        using var values = ValueReader.ForScan(Root.Segments);
        var buffer = reusesBuffer ? new ArrayBufferWriter<byte>() : null;
        while (NextKept(ref scan, values, readsValue, set, buffer) is { } version)
        {
            yield return version;
        }
    }

    private StoreRoot WholeRoot() => Scope is null ? Root : throw new OutOfScopeException();

    // Returns the set's next version and its value's length, or null at the end. `reads` decides, by revision and
    // sub-revision, whether to load the value. A retained version is one that the store's compact revision would
    // discard, but whose key is compacted less far, for example because of a retention policy.
    private unsafe (KeyVersion, int)? NextKept(
        ref RecordScan scan, ValueReader values, Func<long, uint, bool> reads, VersionSet set,
        ArrayBufferWriter<byte>? buffer)
    {
        var floors = Root.Floors;
        for (var record = scan.Next(); record is not null; record = scan.Next())
        {
            var isInSet = Record.IsKept(record, floors.Compact)
                ? set.HasFlag(VersionSet.Uncompacted)
                : set.HasFlag(VersionSet.Retained) && floors.Keeps(record);
            if (isInSet)
            {
                var value = reads(record->ModRevision, record->SubRevision) ? values.Read(record) : [];
                var stored = Record.Show(record, value);
                var kv = buffer is null
                    ? stored.ToKeyValue()
                    : stored.CopyTo(buffer.GetMemory(stored.Key.Length + value.Length));
                return (new KeyVersion(kv, record->SubRevision, record->IsTombstone), record->ValueLength);
            }
        }

        return null;
    }

    /// <summary>Releases the view's memory.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _root, null) is not null)
        {
            _board.Unpin(_slot);
        }
    }

    /// <inheritdoc/>
    public override string ToString() => _root is { } root ? $"revision {root.Revision} at {root.Applied}" : "closed";
}
