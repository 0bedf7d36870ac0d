using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Executes a <see cref="Ready"/>, each part as soon as it is safe: appends are sent immediately, writes go to the WAL,
/// and committed entries go to the apply loop. Owned by the node loop.
/// </summary>
/// <remarks>
/// Invariant: a received snapshot is installed once the WAL marker that records it is durable, and before any later
/// entry is applied.
/// </remarks>
internal sealed class ReadyExecutor
{
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly EntryRecords _entries;
    private readonly RequestRouter _requests;
    private readonly Membership _membership;
    private readonly GroupWriter _log;
    private readonly GroupLink _link;
    private readonly ApplyLoop _apply;
    private readonly SnapshotCoordinator _snapshots;
    private WriteId _persisted;
    private ulong _lastApplyBatch;
    private (WriteId Write, SnapshotMetadata Snapshot)? _install;

    public ReadyExecutor(
        GroupContext context, CoreView core, EntryRecords entries, RequestRouter requests, Membership membership,
        GroupWriter log, GroupLink link, ApplyLoop apply, SnapshotCoordinator snapshots, GroupBackground background)
    {
        _context = context;
        _core = core;
        _entries = entries;
        _requests = requests;
        _membership = membership;
        _log = log;
        _link = link;
        _apply = apply;
        _snapshots = snapshots;
        Appends = new AppendSender(context.Self, core, entries, link, background);
    }

    public AppendSender Appends { get; }

    /// <summary>Receives every event of the Raft core, in order; for the simulator's checkers.</summary>
    public Action<RaftFact>? FactHappened { get; set; }

    public void Execute(Ready ready)
    {
        Report(ready.Facts);
        _entries.MakeCoreEntries();
        if (_core.Leader == _context.Self)
        {
            _link.ReportCommitted(new EntryId(_core.Term, _core.DurableCommit));
        }

        foreach (var append in ready.Appends)
        {
            Appends.Send(append);
        }

        foreach (var message in ready.Messages)
        {
            _link.Send(Appends.WithoutUnsent(message));
        }

        if (ready.Write is { } write)
        {
            Write(write, ready.Install);
        }

        if (ready.HeldMessages.Count > 0)
        {
            _log.Hold(ready.HeldMessages, ready.HeldUntil);
        }

        // Queue a received snapshot for installation now, so that it is applied before the committed entries below.
        InstallIfDurable();
        Apply(ready.Committed);
        foreach (var read in ready.Reads)
        {
            _requests.OnReadIndex(read);
        }

        foreach (var rejected in ready.Refused)
        {
            _requests.Rejected(rejected);
        }

        foreach (var snapshot in ready.Snapshots)
        {
            _snapshots.Send(snapshot);
        }
    }

    /// <summary>Asks the apply loop to take a snapshot now.</summary>
    public void TakeSnapshot() => _apply.WantSnapshot();

    public void Tick() => _apply.Tick();

    /// <summary>Reports that every write up to this one is durable.</summary>
    public void Persisted(WriteId upTo)
    {
        _persisted = upTo;
        InstallIfDurable();
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"persisted {_persisted}, {_lastApplyBatch} batches to apply, installs {_install?.Snapshot.ToString() ?? "-"}";

    private void Report(IReadOnlyList<RaftFact> facts)
    {
        foreach (var fact in facts)
        {
            FactHappened?.Invoke(fact);
            _context.Options.Observer?.OnFact(fact, _core);
            if (_context.Facts.Log(fact))
            {
                _membership.PublishStatus();
            }
        }
    }

    private void Write(LogWrite write, SnapshotMetadata? install)
    {
        if (install is not null)
        {
            // This may overwrite a pending install whose WAL marker is not durable yet. That is safe: the newer
            // snapshot includes the older one, and the core has released no entries for apply between the two.
            _install = (write.Id, install);
        }

        var (headers, records) = _entries.HandToDisk(write);
        _log.Enqueue(write, headers, records, _core.Commit);
    }

    private void InstallIfDurable()
    {
        if (_install is not { } install || install.Write > _persisted)
        {
            return;
        }

        _install = null;
        _requests.SnapshotPassed(install.Snapshot.Last.Index);
        _log.TrimPrefix(install.Snapshot.Last.Index);
        _apply.Install(install.Snapshot);
    }

    private void Apply(EntryRange committed)
    {
        if (committed.IsEmpty)
        {
            return;
        }

        // If some of the entries are not cached, as after startup, the batch carries no records and the apply loop
        // reads them from the log.
        var batch = _apply.Rent(committed, ++_lastApplyBatch);
        if (_entries.TryResolve(committed, batch.Records))
        {
            _entries.HandedToApply(batch.Number, committed);
        }

        _apply.Enqueue(batch);
    }
}
