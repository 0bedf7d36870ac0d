using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Repairs damaged segment files: it finds all damaged values of a file, fetches copies, and requests the checkpoint
/// that rewrites the file. Stepped by the background loop; see docs/adr/0040-value-repair.md.
/// </summary>
/// <remarks>Its iterators yield true after a bounded step, and false while they wait for a peer.</remarks>
internal sealed class ValueRepairer(
    GroupContext context, StateInUse state, SegmentStore segments, ValueExchange exchange, GroupLink link,
    ILogger logger)
{
    private const int ScanStepBytes = 256 * 1024;

    // Recovered values stay in memory until a checkpoint rewrites their damaged file. Once they use this much memory,
    // the repair of further files is postponed.
    private const long MemoryBytesMax = 32 * 1024 * 1024;
    private const int BytesPerValue = 256;

    // The timeout for a peer's response is one election timeout, plus another for each block of this many bytes.
    private const int BytesPerTimeout = 1024 * 1024;

    // While data from the peer keeps arriving, the timeout is extended up to this factor.
    private const int ExtensionMax = 30;
    private const int LoggedPerPassMax = 100;
    private const int RetryDoublingsMax = 5;

    private IEnumerator<bool>? _pass;
    private (long Findings, int Links, DamagedValue? Awaited, HistoryFloors Floors) _conditions;
    private long _retryTick;
    private int _retries;
    private int _logged;
    private NodeId _lastSource;
    private volatile string? _fullCopyReason;
    private volatile int _missingValues;

    // The applied index after which no full copy is needed, because apply was waiting for a value that has arrived.
    private ulong _fullCopyUntilIndex;

    /// <summary>Returns the current configuration.</summary>
    public required Func<ClusterConfig> Config { get; init; }

    /// <summary>Requests a checkpoint.</summary>
    public required Action WantCheckpoint { get; init; }

    /// <summary>Called to retry applying a log entry that was blocked by a damaged value.</summary>
    public Action? Progressed { get; set; }

    /// <summary>How many values were still missing after the last attempt to repair them. Thread-safe.</summary>
    public int MissingValues => _missingValues;

    /// <summary>Describes damage that only a copy of the whole state can repair, if any. Thread-safe.</summary>
    public string? FullCopyReason =>
        _fullCopyReason is { } reason && state.Root.Applied.Index <= Volatile.Read(ref _fullCopyUntilIndex)
            ? reason
            : null;

    /// <summary>Whether there is no damage to repair. Thread-safe.</summary>
    public bool IsIdle => segments.Damaged.Count == 0 && _missingValues == 0;

    /// <summary>Does one bounded step. Returns false if there was nothing to do.</summary>
    public bool Step()
    {
        var hasResponded = exchange.Step();
        if (_pass is null && IsPassDue())
        {
            _pass = RepairAll().GetEnumerator();
        }

        // A pass yields true after doing work, and false while it waits for a peer.
        var hasPassEnded = _pass is not null && !_pass.MoveNext();
        if (hasPassEnded)
        {
            _pass = null;
            _retryTick = context.Clock.Now + ((long)context.Options.ElectionTicks << _retries);
            _retries = Math.Min(_retries + 1, RetryDoublingsMax);
        }

        context.Metrics.MissingValues = _missingValues;
        return hasResponded || _pass is { Current: true };
    }

    private IEnumerable<DamagedValue[]> SplitIntoRequests(IEnumerable<DamagedValue> values)
    {
        // A request may go to any connected peer, so it must fit the lower limits of an older release.
        var (valuesMax, bytesMax) = ListPeers().Where(link.IsUp).All(link.AcceptsLargeRepairs)
            ? (ValueMessage.ValuesMax, ValueMessage.BytesMax)
            : (ValueMessage.SmallValuesMax, ValueMessage.SmallBytesMax);
        var batch = new List<DamagedValue>();
        var bytes = 0L;
        foreach (var value in values)
        {
            bytes += value.Id.Length;
            if (batch.Count == valuesMax || (batch.Count > 0 && bytes > bytesMax))
            {
                yield return [.. batch];
                batch = [];
                bytes = value.Id.Length;
            }

            batch.Add(value);
        }

        if (batch.Count > 0)
        {
            yield return [.. batch];
        }
    }

    // Failed repairs are retried with backoff. A change that could help, such as a peer connecting, resets the backoff.
    private bool IsPassDue()
    {
        if (segments.Damaged.Count == 0)
        {
            (_missingValues, _fullCopyReason) = (0, null);
            return false;
        }

        var conditions = (segments.DamageChanges, ListPeers().Count(link.IsUp), FindAwaited(), state.Root.Floors);
        if (conditions != _conditions)
        {
            _conditions = conditions;
            _retries = 0;
            _retryTick = 0;
        }

        return context.Clock.Now >= _retryTick;
    }

    // Returns the damaged value that apply is waiting for, if any.
    private DamagedValue? FindAwaited() => state.ApplyBlocker is { } damage
        ? segments.Damaged.FirstOrDefault(file => file.Path == damage.Path)?.Find((int)damage.Offset)
        : null;

    private NodeId[] ListPeers()
    {
        var config = Config();
        NodeId[] members = [.. config.Voters, .. config.OutgoingVoters, .. config.Learners];
        return [.. members.Distinct().Where(id => id != context.Self).OrderBy(id => id != _lastSource)];
    }

    // One pass over the damaged files. Fetched copies stay in memory until a checkpoint rewrites their file. If a value
    // can be repaired only by copying a peer's whole state, DamagePolicy decides when to do that.
    private IEnumerable<bool> RepairAll()
    {
        var memoryBytes = 0L;
        _logged = 0;
        foreach (var file in segments.Damaged)
        {
            // Ignore the memory limit if a committed entry cannot be applied until a value is repaired. The checkpoint
            // that would free memory might never happen while that entry is blocked.
            if (memoryBytes < MemoryBytesMax || state.IsApplyBlocked)
            {
                foreach (var hasWorked in Repair(file, mayScan: memoryBytes < MemoryBytesMax))
                {
                    yield return hasWorked;
                }
            }

            memoryBytes += file.Values.Sum(static value => (long)BytesPerValue + (value.Copy?.Length ?? 0));
        }

        var missing = segments.Damaged
            .SelectMany(static file => file.Values, static (file, value) => (file.Path, Value: value))
            .Where(static one => one.Value.IsMissing).ToList();
        _missingValues = missing.Count;
        _fullCopyReason = missing.Where(static one => one.Value.NeedsFullCopy)
            .Select(static one => $"segment {one.Path} is damaged, and no peer can send {one.Value.Name}")
            .FirstOrDefault();
        if (Array.Exists(
            state.Root.Segments!.Files,
            static segment => segment.File.Damage is SegmentDamage.Recovered or SegmentDamage.Index))
        {
            WantCheckpoint();
        }
    }

    // Finds a file's damaged values and fetches copies. Yields true after work, and false while it waits for a peer.
    private IEnumerable<bool> Repair(SegmentFaults file, bool mayScan)
    {
        if (file.NeedsScan && mayScan)
        {
            file.BeginScan();
            var nextRow = 0L;
            while (Scan(file.Id, ref nextRow))
            {
                yield return true;
            }

            file.EndScan();
        }

        var missing = Array.FindAll(file.Values, static value => value.IsMissing);
        foreach (var hasWorked in SplitIntoRequests(missing).SelectMany(batch => Fetch(file, batch)))
        {
            yield return hasWorked;
        }

        var recovered = missing.Count(static value => value.Copy is not null);
        if (recovered > 0)
        {
            logger.ValuesRecovered(recovered, file.Path);
        }
    }

    // Verifies the next values of a file by reading them, and returns whether there are more. Read errors need no
    // handling here, because the read itself records the value as damaged.
    private bool Scan(ulong file, ref long nextRow)
    {
        using var view = state.OpenView();
        if (Array.Find(view.Root.Segments!.Files, segment => segment.Info.Id == file) is not { } found)
        {
            // The state no longer uses this file, so its values need no repair.
            return false;
        }

        using var versions = VersionCursor.ScanFromRow(view, Math.Max(nextRow, found.FirstRow));
        for (var read = 0L; versions.MoveNext() && versions.Row <= found.LastRow;)
        {
            nextRow = versions.Row + 1;
            try
            {
                read += Record.HeadBytes + versions.Read().Length;
            }
            catch (StorageException)
            {
                // The failed read may have taken a long time, so let the background loop do other work before the scan
                // continues.
                return true;
            }

            if (read >= ScanStepBytes)
            {
                return true;
            }
        }

        return false;
    }

    // Looks for intact copies of the values. Yields true after work, and false while it waits for a peer.
    private IEnumerable<bool> Fetch(SegmentFaults file, DamagedValue[] values)
    {
        // Try a local read before asking peers: the value may be cached or in a newer file, or the read error may have
        // been transient.
        var searches = Array.ConvertAll(values, static value => new Search(value));
        foreach (var search in searches)
        {
            search.OnCopy(exchange.ReadLocal(search.Value.Id), isLocal: true);
            yield return true;
        }

        foreach (var hasWorked in ListPeers().SelectMany(peer => FetchFromPeer(peer, searches)))
        {
            yield return hasWorked;
        }

        // A peer of an old release cannot send single values, so a full copy is needed however far apply advances.
        var hasOldPeer = ListPeers().Any(peer => link.FeatureLevelOf(peer) is > 0 and < ValueMessage.Level);
        Volatile.Write(ref _fullCopyUntilIndex, hasOldPeer ? ulong.MaxValue : state.Root.Applied.Index);
        var awaited = FindAwaited();
        foreach (var search in searches.Where(static search => search.Value.IsMissing))
        {
            search.Value.NeedsFullCopy = hasOldPeer || (search.IsCompactedOnPeer && search.Value == awaited);
            RecordNotFound(file, search);
        }

        Progressed?.Invoke();
    }

    // Requests the missing values from one peer, and waits for its response. The deadline is extended, up to a limit,
    // while data arrives from that peer.
    private IEnumerable<bool> FetchFromPeer(NodeId peer, Search[] all)
    {
        var searches = Array.FindAll(all, static search => search.Value.IsMissing);
        var ids = Array.ConvertAll(searches, static search => search.Value.Id);
        var timeout = (1L + (ids.Sum(static id => id.Length) / BytesPerTimeout)) * context.Options.ElectionTicks;
        var deadline = context.Clock.Now + timeout;
        var latest = context.Clock.Now + (ExtensionMax * timeout);
        var isSent = ids.Length > 0 && exchange.Request(peer, ids);
        while (isSent && exchange.Response is null && context.Clock.Now < deadline && link.IsUp(peer))
        {
            if (link.IsReceivingFrom(peer))
            {
                deadline = Math.Min(context.Clock.Now + timeout, latest);
            }

            yield return false;
        }

        var copies = exchange.Response;
        for (var i = 0; i < searches.Length; i++)
        {
            searches[i].OnCopy(copies?[i] ?? new ValueCopy(CopyStatus.Unknown, []), isLocal: false);
            if (!searches[i].Value.IsMissing)
            {
                _lastSource = peer;
            }
        }
    }

    // Records that this pass found no copy of a value. It counts as lost only if no member may still have one.
    private void RecordNotFound(SegmentFaults file, Search search)
    {
        var value = search.Value;
        var result = search.MayExist ? RepairState.Unavailable : RepairState.Lost;

        // Do not log the failed repair if a peer has compacted the value. This member is about to apply the same
        // compaction, and will then no longer need the value.
        var isNews = result != value.State && !search.IsCompactedOnPeer;
        if (isNews)
        {
            _logged++;
        }

        if (isNews && _logged <= LoggedPerPassMax)
        {
            if (search.MayExist)
            {
                logger.ValueUnavailable(value.Name, file.Path);
            }
            else
            {
                logger.ValueLost(value.Name, file.Path);
            }
        }

        value.Become(result);
    }

    /// <summary>One attempt to find a copy of a value.</summary>
    private sealed class Search(DamagedValue value)
    {
        public DamagedValue Value => value;

        public bool MayExist { get; private set; }

        public bool IsCompactedOnPeer { get; private set; }

        public void OnCopy(ValueCopy copy, bool isLocal)
        {
            MayExist |= copy.Status == CopyStatus.Unknown;
            IsCompactedOnPeer |= copy.Status == CopyStatus.Compacted && !isLocal;
            if (copy.Status == CopyStatus.Intact && value.Id.Matches(copy.Bytes))
            {
                value.Become(RepairState.Recovered, copy.Bytes);
            }
            else if (copy.Status == CopyStatus.Compacted && isLocal)
            {
                value.Become(RepairState.Compacted);
            }
        }
    }
}
