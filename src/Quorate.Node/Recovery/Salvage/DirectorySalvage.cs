using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Verifies a stopped node's data directory, and rebuilds as much of its state as the files allow. It changes no file.
/// See docs/troubleshooting/recover.md.
/// </summary>
internal sealed class DirectorySalvage
{
    private const int StepBytes = 64 << 10;

    private readonly SalvageSource _source;
    private readonly WalSalvage _log;
    private readonly StateMachineOptions _options;
    private readonly List<ulong> _segments;
    private readonly EntryId _newest;
    private readonly RewrittenValues _rewritten;

    // The readable snapshots, newest first. Root lists a snapshot's segment files. It is null for a snapshot from
    // before directory format 4, which holds the whole state in one file.
    private readonly List<(EntryId Last, CheckpointRoot? Root)> _snapshots = [];

    /// <summary>Reads the WAL and the snapshot files. The caller holds the directory's lock.</summary>
    /// <exception cref="RecoveryRefusedException">A newer version has written a snapshot.</exception>
    public DirectorySalvage(SalvageSource source)
    {
        (_source, _log) = (source, new WalSalvage(source));
        var folder = SnapshotDirectory.Open(source.Files.CreateOverlay(), source.SnapshotPath, source.Identity);
        var store = new CheckpointStore(folder, new StateMachineOptions(), valueCacheBytes: 0);
        store.Segments.HasNoPeers = true;
        store.Segments.IgnoresLostLinks = true;
        _options = store.StateOptions;

        // As at startup, another member's snapshot is ignored.
        var names = source.Files.List(source.SnapshotPath).ToList();
        foreach (var foreign in folder.TakeFacts().OfType<StorageFact.SnapshotSkipped>())
        {
            source.Files.Report(foreign.Path, 0, foreign.Because);
            names.Remove(Path.GetFileName(foreign.Path));
        }

        _segments = [.. names.Select(SnapshotFormat.SegmentIdOf).OfType<ulong>().Distinct()];
        var snapshots = names.Select(SnapshotFormat.LastOf).OfType<EntryId>().Reverse().ToList();
        snapshots.ForEach(last => source.Files.Check(() => ReadSnapshot(last)));
        _rewritten = new RewrittenValues(
            source, store.Segments, [.. _snapshots.Select(static snapshot => snapshot.Root).OfType<CheckpointRoot>()]);

        // As at startup, an unreadable snapshot does not matter if the log continues an older one.
        var readable = _snapshots.FirstOrDefault().Last;
        _newest = readable.Index >= _log.AtStartup?.SnapshotNeeded ? readable : snapshots.FirstOrDefault();
    }

    /// <inheritdoc cref="WalSalvage.Notes"/>
    public IReadOnlyList<string> Notes => _log.Notes;

    /// <inheritdoc cref="WalSalvage.EarlierGaps"/>
    public IReadOnlyList<string> EarlierGaps => _log.EarlierGaps;

    /// <inheritdoc cref="WalSalvage.IsEndUnverified"/>
    public bool IsEndUnverified => _log.IsEndUnverified;

    /// <inheritdoc cref="WalSalvage.HasTornTail"/>
    public bool HasTornTail => _log.HasTornTail;

    /// <summary>
    /// Rebuilds the state from each usable starting point, such as a snapshot, and verifies every live value. Returns
    /// the first state that has lost no data, or else the one that has lost the least.
    /// </summary>
    /// <param name="upTo">The last entry to apply; by default the last one in the log.</param>
    /// <exception cref="RecoveryRefusedException">A newer version has written an entry.</exception>
    public SalvagedState Load(LogIndex? upTo = null)
    {
        SalvagedState? best = null;
        foreach (var fill in ListStartingPoints())
        {
            var state = Replay(fill, upTo);
            if (best is not null && Rank(state).CompareTo(Rank(best)) >= 0)
            {
                state.Dispose();
                continue;
            }

            best?.Dispose();
            best = state;
            if (best.Losses.IsEmpty)
            {
                break;
            }
        }

        return best!;

        // Lower is better. The fields are compared in order.
        static (int Gaps, long DroppedKeys, int DoubtfulVersions) Rank(SalvagedState state) => (
            state.Losses.Gaps.Count,
            state.Machine.Stats.Keys - state.CountKeys(keepsUncertain: false),
            state.Losses.Lost.Count + state.Losses.Uncertain.Count);
    }

    // Lists the states from which the log can be replayed. An older snapshot, or an empty state, can replace a damaged
    // newer snapshot if the log still has all entries after it.
    private List<Action<SalvagedState>> ListStartingPoints()
    {
        var (latest, root) = _snapshots.FirstOrDefault();
        var trimmed = _log.Entries is [var first, ..] ? new LogIndex(first.Id.Index.Value - 1) : _log.Last.Index;
        if (trimmed > _newest.Index)
        {
            _source.Files.Report(
                _source.Directory, 0, $"neither a snapshot nor the WAL has entries {_newest.Index.Next} to {trimmed}");
        }

        // A gap before the log, together with segments that are newer than any listed one, shows that the root of a
        // later checkpoint is lost.
        var listedMax = root?.Segments.Select(static segment => segment.Id).DefaultIfEmpty().Max() ?? 0;
        var isRootMissing = trimmed > _newest.Index && _segments.Exists(id => id > listedMax);
        var usable = _snapshots.Append((Last: EntryId.Zero, Root: null))
            .Where(snapshot => !isRootMissing && ReachesNewest(snapshot.Last))
            .Select(Action<SalvagedState> (snapshot) => state => Fill(state, snapshot.Last, snapshot.Root)).ToList();
        if (usable.Count > 0)
        {
            return usable;
        }

        var applied = LogIndex.Max(_newest.Index, trimmed);

        // No starting point is complete. Use a single-file snapshot if there is nothing else, and otherwise the
        // segments.
        var hasOnlySingleFile = root is null && latest != EntryId.Zero && _segments.Count == 0;
        return hasOnlySingleFile
            ? [state => Fill(state, latest, root)]
            : [state => LoaderOf(state).LoadWithoutRoot(_segments, applied, root)];
    }

    // Whether the log has every entry after `from`, up to the last entry of the newest snapshot.
    private bool ReachesNewest(EntryId from)
    {
        if (from == _newest)
        {
            return true;
        }

        if (!_log.Entries.Any(entry => entry.Id == _newest))
        {
            return false;
        }

        var present = _log.Entries.Count(entry => entry.Id.Index > from.Index && entry.Id.Index <= _newest.Index);
        return present == _newest.Index - from.Index;
    }

    private SalvagedState Replay(Action<SalvagedState> fill, LogIndex? upTo)
    {
        var state = new SalvagedState(new StateMachine(_options), new SalvageLosses());
        try
        {
            fill(state);

            // If the log conflicts with the newest snapshot's last entry, a leader sent that snapshot to replace the
            // log. Ignore the log in that case, as a normal startup does.
            var ignoresLog = _log.Entries.Any(entry => entry.Id.Index == _newest.Index
                ? entry.Id != _newest
                : entry.Id.Index > _newest.Index && entry.Id.Term < _newest.Term);
            var replay = new SalvageReplay(state.Machine, state.Losses);
            var logEnd = ignoresLog ? LogIndex.Zero : _log.Last.Index;
            replay.Run(ignoresLog ? [] : _log.Entries, upTo ?? LogIndex.Max(_newest.Index, logEnd));
            if (_log.IsEndUnknown && upTo is null)
            {
                replay.AddGap($"log entries after {state.Machine.Applied.Index} may be lost");
            }

            using var view = state.Machine.OpenView();
            state.Losses.Resolve(view);
            return state;
        }
        catch (UnknownCommandException fault)
        {
            state.Dispose();
            throw FromNewerVersion(fault);
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    private SalvageLoader LoaderOf(SalvagedState state) => new(_source, state.Machine, state.Losses, _rewritten);

    private void Fill(SalvagedState state, EntryId last, CheckpointRoot? root)
    {
        if (root is not null)
        {
            LoaderOf(state).Load(root);
        }
        else if (last != EntryId.Zero)
        {
            using var file = OpenSnapshot(last);
            state.Machine.BeginRestore();
            var reader = ReadWholeState(file, state.Machine.Table);
            state.Machine.EndRestore(reader.Meta, reader.Tables);
        }
    }

    private void ReadSnapshot(EntryId last)
    {
        using var file = OpenSnapshot(last);
        var isIntact = false;
        _source.Files.Check(() => isIntact = !new SnapshotReader(file, _source.Identity).VerifyNext(long.MaxValue));
        try
        {
            var root = CheckpointRoot.Read(new SnapshotSalvage(_source, file).ReadNext, _options);
            if (root is null)
            {
                ReadWholeState(file, versions: null);
            }

            _snapshots.Add((last, root));
        }
        catch (StateFormatException) when (!isIntact)
        {
            // The snapshot is damaged, which the call to Files.Check above has already reported.
        }
        catch (StateFormatException fault)
        {
            throw FromNewerVersion(fault);
        }
    }

    private RecoveryRefusedException FromNewerVersion(Exception fault) =>
        new($"{_source.Directory} was written by a newer version of Quorate: use that version ({fault.Message})");

    private IFile OpenSnapshot(EntryId last) => _source.Files.CreateOverlay()
        .Open(Path.Join(_source.SnapshotPath, SnapshotFormat.NameOf(last)), writable: false);

    private StateReader ReadWholeState(IFile file, IVersionSink? versions)
    {
        var content = new SnapshotSalvage(_source, file);
        var reader = new StateReader(_options, versions);
        var buffer = new byte[StepBytes];
        int read;
        while ((read = content.ReadNext(buffer)) > 0)
        {
            reader.Feed(buffer.AsSpan(0, read));
        }

        reader.Complete();
        return reader;
    }
}
