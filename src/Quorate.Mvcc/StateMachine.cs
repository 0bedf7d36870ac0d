namespace Quorate.Mvcc;

/// <summary>
/// The replicated state: every table that all nodes must agree on. One writer applies committed entries; any thread
/// reads immutable views concurrently. It uses no Raft, disk, socket, clock or randomness, so equal entries produce
/// equal states, results, hashes and snapshots on every node.
/// </summary>
/// <remarks>
/// <see cref="ApplyBatch"/>, <see cref="CompactStep"/>, <see cref="BeginSnapshot"/> and <see cref="Dispose"/> belong to
/// the writer, one at a time; everything else is safe from any thread.
/// </remarks>
public sealed class StateMachine : IDisposable
{
    // Compactions justify a checkpoint once they have freed both a quarter of a segment and a sixteenth of the kept
    // bytes, so that frequent small compactions do not each cause one.
    private const int FreedOfSegmentDivisor = 4;
    private const int FreedOfKeptDivisor = 16;

    private readonly KvTable _table;
    private readonly RootBoard _board;
    private readonly WriteBatch _batch;
    private readonly CommandApplier _applier;
    private readonly Compactor _compactor;
    private readonly List<long> _pins = [];
    private HashMarks _marks = HashMarks.None;
    private long _lastBatch;
    private HistoryFloors _restoredFloors = HistoryFloors.None;
    private long _checkpointedCompactedBytes;
    private bool _isBroken;

    /// <summary>An empty state machine.</summary>
    public StateMachine(StateMachineOptions options)
        : this(Checked(options), new KvTable(options))
    {
    }

    private StateMachine(StateMachineOptions options, KvTable table)
    {
        _table = table;
        _batch = new WriteBatch(table, options);
        _applier = new CommandApplier(_batch);
        _compactor = new Compactor(table);
        _board = new RootBoard(table);
        Options = options;
        _table.BeginBatch(NextBatch);
        Publish();
    }

    /// <summary>The last applied entry.</summary>
    public AppliedId Applied => _board.Current.Applied;

    /// <summary>The store's revision.</summary>
    public Revision CurrentRevision => _board.Current.Revision;

    /// <summary>The least revision that can still be read; -1 before the first compaction.</summary>
    public Revision CompactRevision => _board.Current.CompactRevision;

    /// <summary>
    /// The rolling hash, which is updated with the changes of each applied entry. Replicas at the same applied index
    /// have the same hash.
    /// </summary>
    public ulong Hash => _board.Current.Hash;

    /// <summary>The replicated members.</summary>
    public MemberTable Members => _board.Current.Members;

    /// <summary>
    /// The revisions that transactions protect from compaction, and the key ranges that they have reserved.
    /// </summary>
    public ClaimTable Claims => _board.Current.Tables.Claims;

    /// <summary>
    /// The cluster's feature level, which limits what the log may contain. It rises through the log and never falls.
    /// </summary>
    public uint FeatureLevel => _board.Current.FeatureLevel;

    /// <summary>
    /// Whether the space of compacted history is still being reclaimed. It becomes true before the compaction's result
    /// is reported. Thread-safe.
    /// </summary>
    public bool IsReclaiming => _compactor.IsPassPending;

    /// <summary>The size of the state that readers currently see.</summary>
    public StateMachineStats Stats => _board.Current.Stats;

    /// <summary>The operations applied since the state machine was created or loaded.</summary>
    public AppliedWork Work => _batch.Work;

    /// <summary>
    /// Whether compacted history may still take memory that <see cref="CompactThoroughly"/> would free. Thread-safe.
    /// </summary>
    internal bool MayFreeMore => _compactor.MayFreeMore;

    /// <summary>
    /// Whether compactions since the last checkpoint have freed enough bytes to justify a new one. Thread-safe.
    /// </summary>
    internal bool HasCompactedSinceCheckpoint =>
        _table.Segments is not null
        && _table.CompactedBytes - Volatile.Read(ref _checkpointedCompactedBytes)
            >= Math.Max(Options.SegmentBytes / FreedOfSegmentDivisor, _table.KeptBytes / FreedOfKeptDivisor);

    /// <summary>
    /// Whether the last checkpoint left value files (segments) that should be rewritten. Thread-safe.
    /// </summary>
    internal bool HasSegmentsToRewrite => _table.Segments is { HasRewriteLeft: true };

    /// <summary>The replicated policies. Thread-safe.</summary>
    internal PolicyTable Policies => _board.Current.Tables.Policies;

    internal StateMachineOptions Options { get; }

    internal LeaseChanges LeaseChanges => _batch.LeaseChanges;

    internal KvTable Table => _table;

    internal RootBoard Board => _board;

    private bool IsUnloaded { get; init; }

    private long NextBatch => _lastBatch + 1;

    /// <summary>
    /// Applies the next committed log entries, and makes all their changes visible to readers at once.
    /// </summary>
    /// <exception cref="UnknownCommandException">This node is too old for the log; it must stop.</exception>
    public void ApplyBatch(ReadOnlySpan<CommittedEntry> entries, IApplySink sink) =>
        Apply(entries, sink, defersReads: false);

    /// <summary>
    /// Like <see cref="ApplyBatch"/>, but <paramref name="defersReads"/> postpones reading the keys and values that the
    /// results return. To read them later, the caller must attach a read view to the result's
    /// <see cref="ApplyResult.Pending"/> before the state changes again.
    /// </summary>
    internal void Apply(ReadOnlySpan<CommittedEntry> entries, IApplySink sink, bool defersReads)
    {
        ArgumentNullException.ThrowIfNull(sink);
        _board.ThrowIfClosed();
        RequireNotBroken();

        // The flag stays set if an entry throws, so that the partly applied batch is never published.
        _isBroken = true;
        _table.BeginBatch(NextBatch);
        _batch.LeaseChanges.Clear();
        var hasPendingReads = false;
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[i];
            if (entry.Id.Index != _batch.Applied.Index + 1 || entry.Id.Term < _batch.Applied.Term)
            {
                throw OutOfOrder(entry.Id, _batch.Applied);
            }

            var before = _batch.Revision;

            // Track which entry holds each large value, so that a checkpoint can link to the WAL instead of copying it.
            _table.Segments?.Logged.Entry = (entry.Id.Index, entry.Payload);
            var result = _applier.Apply(entry);
            if (!defersReads && result.Pending is { } pending)
            {
                result = pending.Complete(result, _batch.Reader);
            }

            hasPendingReads |= result.Pending is not null;
            if (_batch.HasRaisedFloors)
            {
                // This entry compacted history that deferred reads from this batch may still need. If there are such
                // reads, tell the compactor that the compaction happened one batch later. It then keeps the history for
                // as long as a view of this batch is open.
                _compactor.Note(_batch.Floors, hasPendingReads ? NextBatch + 1 : NextBatch);
            }

            if (_applier.CommitLabel is { } label)
            {
                // Report every transaction commit for statistics, even if it failed or no caller is waiting.
                sink.CommitJudged(label, result, hasWritten: result.Revision != before);
            }

            // Sample the state hash, which members compare. Skip samples that the end of this batch would discard.
            if (HashMarks.IsKept(entry.Id.Index, entries[^1].Id.Index))
            {
                _marks = _marks.With(entry.Id.Index, _batch.Hash);
            }

            if (entry.WantsResult)
            {
                sink.Completed(i, result);
            }
        }

        _table.Segments?.Logged.Entry = default;
        _isBroken = false;
        Publish();

        static StoreInvariantException OutOfOrder(AppliedId entry, AppliedId applied) =>
            new($"entry {entry} is applied out of order, after entry {applied}");
    }

    /// <summary>
    /// Recovers from an <see cref="Apply"/> that could not read a stored value. It publishes the entries before the one
    /// that failed, which can be applied again later.
    /// </summary>
    internal void RollBackEntry()
    {
        _batch.RollBackEntry();
        _marks = _marks.With(_batch.Applied.Index, _batch.Hash);
        _isBroken = false;
        Publish();
    }

    /// <summary>
    /// Whether the cluster's feature level is high enough for a command, which means that every member supports it.
    /// Checking the local level is enough: every member applies the entry that raised the level before it applies the
    /// command. Thread-safe.
    /// </summary>
    public bool Allows(ReadOnlySpan<byte> encodedCommand)
    {
        // Request ids, timestamps and write ids in a command's header each need a minimum feature level. A member that
        // is too old for such a field would either halt, or fail to recognize a retry and apply the command twice.
        if ((CommandHead.HasRequestId(encodedCommand) && FeatureLevel < SessionTable.Empty.Level)
            || (CommandHead.HasStamp(encodedCommand) && FeatureLevel < Stamp.FirstLevel)
            || (CommandHead.HasWriteId(encodedCommand) && FeatureLevel < WriteSlots.FirstLevel))
        {
            return false;
        }

        if (encodedCommand.Length < CommandFormat.HeadBytes || encodedCommand[1] <= CommandFormat.LastOfFirstLevel)
        {
            // Byte 1 is the kind. Every member knows the kinds of the first level, and rejects a truncated command.
            return true;
        }

        var root = _board.Current;
        var at = root.Tables.FindAppliedBy(encodedCommand[1]);
        return at >= 0 && root.Tables[at].LevelOf(encodedCommand[1]) <= root.FeatureLevel;
    }

    /// <summary>Opens an immutable view of the current state in O(1). Thread-safe; it never waits for apply.</summary>
    public ReadView OpenView() => new(_board);

    /// <summary>
    /// Reclaims the memory of compacted history by rewriting up to about <paramref name="bytesMax"/> bytes of records.
    /// The writer calls this between batches; it affects no response, hash or snapshot. A view opened before the
    /// compaction keeps its records in memory until it is closed, so call this again after later batches even if it
    /// returned false.
    /// </summary>
    /// <returns>Whether there is more to do now.</returns>
    public bool CompactStep(int bytesMax)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(bytesMax, 1);
        _board.ThrowIfClosed();
        RequireNotBroken();
        _board.Pins.Collect(_pins);
        if (_compactor.Step(bytesMax, NextBatch, _pins))
        {
            Publish();
        }

        return _compactor.HasWork(_pins);
    }

    /// <summary>
    /// Whether <see cref="CompactStep"/> would find something to do now. Only the writer may call this.
    /// </summary>
    public bool CanCompact()
    {
        _board.Pins.Collect(_pins);
        return _compactor.HasWork(_pins);
    }

    /// <summary>
    /// Makes <see cref="CompactStep"/> also free the compacted versions that lie scattered between live ones, which is
    /// normally not worth the copying. Only the writer may call this.
    /// </summary>
    internal void CompactThoroughly() => _compactor.BeThorough();

    /// <summary>Begins a snapshot of the current state, in constant time.</summary>
    public StateSnapshot BeginSnapshot()
    {
        RequireNotBroken();
        return new StateSnapshot(OpenView());
    }

    /// <summary>
    /// Begins a checkpoint of the current state, in constant time. Another thread can then write the checkpoint. Pass
    /// it to <c>Adopt</c> or dispose it before beginning the next one. Only the writer may call this.
    /// </summary>
    /// <param name="rewrites">Whether old segment files may be rewritten to reclaim space.</param>
    internal StateCheckpoint BeginCheckpoint(bool rewrites)
    {
        RequireNotBroken();
        StoreInvariant.Holds(_table.Segments is not null, "cannot checkpoint a store without segment files");
        return new StateCheckpoint(this, _table.Segments.TailEnd, rewrites);
    }

    /// <summary>
    /// Switches reads to the value files (segments) of a durable checkpoint. Only the writer may call this.
    /// </summary>
    internal void Adopt(StateCheckpoint checkpoint)
    {
        RequireNotBroken();
        _table.BeginBatch(NextBatch);
        var segments = _table.Segments!;
        var root = checkpoint.Root!;
        StoreInvariant.Holds(
            checkpoint.Base == segments.Current.Files,
            $"the checkpoint of entry {root.Meta.Applied} overlaps another checkpoint");
        segments.Adopt(checkpoint.TakeSegments(), checkpoint.TailEnd, root.Meta, root.Tables);
        Publish();
        Sweep();
        Volatile.Write(ref _checkpointedCompactedBytes, checkpoint.CompactedBytes);
    }

    /// <summary>
    /// Frees the memory and files of closed views now, instead of at the next apply. Only the writer may call this.
    /// </summary>
    internal void Sweep()
    {
        RequireNotBroken();
        _table.Sweep(_board.Pins);
        _table.BeginBatch(NextBatch);
        Publish();
    }

    /// <summary>
    /// Changes the state's metadata without a log entry. Use it only to salvage a stopped node's damaged data.
    /// </summary>
    internal void Amend(Func<MetaRow, MetaRow> change)
    {
        _table.BeginBatch(NextBatch);
        _batch.Restore(change(MetaRow.Of(_board.Current)), _batch.Tables);
        Publish();
    }

    /// <summary>Compacts all keys without a log entry. Use it only to salvage a stopped node's damaged data.</summary>
    internal void DiscardHistoryBefore(Revision revision) => Amend(_board.Current.WithoutHistoryBefore(revision));

    /// <summary>Like <see cref="DiscardHistoryBefore"/>, but compacts only the given keys.</summary>
    internal void DiscardHistoryOf(IReadOnlyList<FloorRange> keys) => Amend(_board.Current.WithoutHistoryOf(keys));

    private void Amend(StoreRoot root)
    {
        _table.BeginBatch(NextBatch);
        _batch.Restore(MetaRow.Of(root), root.Tables);
        Publish();
    }

    /// <summary>
    /// Creates a placeholder state machine with everything except the keys; see <see cref="StoreRoot.IsUnloaded"/>.
    /// </summary>
    internal StateMachine WithoutKeys()
    {
        var root = _board.Current;
        var standIn = new StateMachine(Options) { IsUnloaded = true };
        standIn.BeginRestore();
        standIn.Table.Usage.Track(root.Tables.Policies, root.Usage.Zip(root.Space));
        standIn.EndRestore(MetaRow.Of(root), root.Tables);
        return standIn;
    }

    /// <summary>
    /// Closes the state machine. Its memory is freed when the last open view or snapshot is disposed.
    /// </summary>
    public void Dispose() => _board.Close();

    /// <inheritdoc/>
    public override string ToString() =>
        $"applied={Applied} revision={CurrentRevision} compact={CompactRevision} hash={Hash:x16}";

    // Throws if a batch was only partly applied, so that no later operation publishes it.
    private void RequireNotBroken()
    {
        if (_isBroken)
        {
            throw Broken(_batch.Applied);
        }

        static StoreInvariantException Broken(AppliedId applied) =>
            new($"the store is used although it failed to apply the entry after {applied}");
    }

    /// <summary>
    /// Prepares an empty state machine to be filled from a snapshot, keys first. The restore is one batch, which
    /// <see cref="EndRestore"/> publishes.
    /// </summary>
    internal void BeginRestore()
    {
        _table.BeginBatch(NextBatch);
        _table.BeginRestore();
    }

    internal void EndRestore(in MetaRow meta, ReplicatedTables tables)
    {
        _table.EndRestore();
        _batch.Restore(meta, tables);
        _table.Usage.Track(tables.Policies, _batch.Reader, _batch.Floors);
        _restoredFloors = _batch.Floors;
        _marks = HashMarks.None.With(meta.Applied.Index, meta.Hash);
        if (tables.Leases.Leases.Count > 0)
        {
            _table.GatherLeased();
        }

        Publish();
    }

    private static StateMachineOptions Checked(StateMachineOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        return options;
    }

    private void Publish()
    {
        _lastBatch++;
        _board.Publish(new StoreRoot
        {
            Batch = _lastBatch,
            IndexRoot = _table.Index.Root,
            Records = _table.Log.Sequence,
            Segments = _table.Segments?.Current,
            Leased = _table.Leased.Freeze(),
            Applied = _batch.Applied,
            Revision = _batch.Revision,
            CompactRevision = _batch.CompactRevision,
            Dropped = new(_restoredFloors, _compactor.Reclaimed, _table.Segments?.Current.Floors ?? HistoryFloors.None),
            Hash = _batch.Hash,
            Marks = _marks,
            FeatureLevel = _batch.FeatureLevel,
            Limits = _batch.Limits,
            BumpMarker = _batch.BumpMarker,
            LastStampMs = _batch.LastStampMs,
            Authors = _table.Authors,
            Tables = _batch.Tables,
            Usage = _table.Usage.Freeze(),
            Space = _table.Usage.FreezeSpace(),
            Stats = _table.Stats,
            IsUnloaded = IsUnloaded,
        });
        if (_table.IsSweepDue)
        {
            _table.Sweep(_board.Pins);
        }
    }
}
