using Quorate.Raft;

namespace Shared;

/// <summary>
/// A minimal driver for the Raft core. It carries out each <see cref="Ready"/> in order, and its disk and apply queue
/// advance only on request.
/// </summary>
internal sealed class SimulatedMember(RaftOptions options, IRandomSource random, SimulatedDisk disk)
{
    private readonly Queue<EntryHeader> _toApply = new();
    private readonly Queue<SimulatedDisk.PendingWrite> _synced = new();
    private readonly List<ConfigEntry> _configs = [];
    private ulong _nonce;
    private ulong _sequence;

    public NodeId Id => options.Self;

    public SimulatedDisk Disk => disk;

    public RaftCore? Core { get; private set; }

    public bool IsUp => Core is not null;

    /// <summary>The core, for an input that only a running member can accept.</summary>
    public RaftCore Running => Core ?? throw new ScenarioException($"{Id} is not running");

    /// <summary>Whether the running member has a configuration. A spare node has none until it is added.</summary>
    public bool IsConfigured => !Running.Config.Config.Voters.IsEmpty;

    /// <summary>Whether the process is suspended, so that the scenario's clock skips it.</summary>
    public bool IsPaused { get; set; }

    public List<ReadAnswer> Reads { get; } = [];

    public List<ProposalId> Refused { get; } = [];

    public List<SnapshotToSend> SnapshotsToSend { get; } = [];

    /// <summary>Outgoing messages, queued until the cluster collects them.</summary>
    public List<Message> Outbox { get; } = [];

    public Action<RaftFact> OnFact { get; set; } = static _ => { };

    public Action<LogWrite> OnWrite { get; set; } = static _ => { };

    public Action<EntryHeader> OnApply { get; set; } = static _ => { };

    public Action<SnapshotMetadata> OnInstall { get; set; } = static _ => { };

    public int ApplyCount => _toApply.Count;

    /// <summary>The number of writes that are durable but not yet reported to the Raft core.</summary>
    public int SyncedCount => _synced.Count;

    /// <summary>On a follower, the ticks since it last heard from its leader.</summary>
    public int SilentTicks { get; private set; }

    /// <summary>Whether a message is of a kind that restarts a follower's election timer.</summary>
    public static bool IsFromLeader(Message message) =>
        message is Message.AppendRequest or Message.HeartbeatRequest or Message.SnapshotRequest;

    public void Start()
    {
        _nonce++;
        _sequence = 0;
        _configs.Clear();
        var start = disk.Recover();
        _configs.AddRange(start.Configs);
        Core = new RaftCore(options, start, random);
        Turn();
    }

    public void Crash()
    {
        Core = null;
        IsPaused = false;
        disk.LosePending();
        _synced.Clear();
        _toApply.Clear();
        Outbox.Clear();
        Reads.Clear();
        Refused.Clear();
        SnapshotsToSend.Clear();
    }

    public ProposalHeader NextProposal(int length = 100) =>
        new(new ProposalId(Id, _nonce, ++_sequence), EntryKind.Command, length);

    /// <summary>Proposes on this member. On a follower, the driver forwards the proposal.</summary>
    public StepOutcome Propose(params ProposalHeader[] proposals)
    {
        var outcome = Running.Propose(proposals);
        if (outcome.ForwardTo != NodeId.None)
        {
            Outbox.Add(new Message.ForwardedProposals(Id, outcome.ForwardTo, Running.Term, proposals));
        }

        Turn();
        return outcome;
    }

    public void Tick()
    {
        SilentTicks++;
        Do(core => core.Tick());
    }

    public void Step(Message message)
    {
        var outcome = Core!.Step(message);
        if (IsFromLeader(message) && message.Term == Core.Term)
        {
            SilentTicks = 0;
        }

        if (message is Message.AppendRequest append && outcome.Count > 0)
        {
            Invariant.Holds(
                append.Entries[outcome.Skipped].Id.Index == outcome.First
                && append.Entries.Count == outcome.Skipped + outcome.Count,
                $"{Id} keeps {outcome.Count} entries from index {outcome.First}, which are not the end of the append");
            _configs.RemoveAll(config => config.Index >= outcome.First);
            _configs.AddRange(append.Configs.Where(config => config.Index >= outcome.First));
        }

        Turn();
    }

    public void Do(Action<RaftCore> input)
    {
        input(Running);
        Turn();
    }

    /// <summary>Makes the oldest write durable, sends the messages that waited for it, and notifies the core.</summary>
    public void Persist()
    {
        Sync();
        Tell();
    }

    /// <summary>
    /// Syncs the oldest write and sends the messages that waited for it, as the log thread does. It does not notify the
    /// core.
    /// </summary>
    public void Sync()
    {
        var done = disk.CompleteOldest();
        Outbox.AddRange(done.Held);
        _synced.Enqueue(done);
    }

    /// <summary>Notifies the Raft core that the oldest synced write is durable.</summary>
    public void Tell()
    {
        var done = _synced.Dequeue();
        Core!.Persisted(done.Write.Id);
        if (done.Tables is { } tables)
        {
            _toApply.Clear();
            OnInstall(tables);
            Core.Applied(tables.Last.Index);
        }

        Turn();
    }

    /// <summary>Applies the oldest entry in the apply queue.</summary>
    public void Apply()
    {
        var header = _toApply.Dequeue();
        OnApply(header);
        Core!.Applied(header.Id.Index);
        Turn();
    }

    /// <summary>Takes a snapshot of what is applied and keeps some entries for slow followers.</summary>
    public SnapshotMetadata? TakeSnapshot(int keep, bool sparesCatchingUp = false)
    {
        var core = Running;
        var applied = core.AppliedIndex;
        if (applied <= (disk.Snapshot?.Last.Index ?? LogIndex.Zero) || !core.Log.TryTermAt(applied, out _))
        {
            return null;
        }

        var config = core.ConfigAt(applied);
        var metadata = new SnapshotMetadata(core.Log.IdAt(applied), config.Index, config.Config);
        var upTo = new LogIndex(applied.Value - Math.Min(applied.Value, (ulong)keep));
        upTo = sparesCatchingUp ? core.SpareCatchingUp(upTo, long.MaxValue) : upTo;
        disk.Trim(upTo, metadata);
        core.TrimPrefix(upTo, metadata);
        Turn();
        return metadata;
    }

    private void Turn()
    {
        while (Core!.HasReady)
        {
            Do(Core.TakeReady());
        }
    }

    private void Do(Ready ready)
    {
        var core = Core!;
        var known = _configs.LastOrDefault()?.Index ?? default;
        _configs.AddRange(core.Log.Configs.Where(config => config.Index > known));
        foreach (var fact in ready.Facts)
        {
            OnFact(fact);
        }

        Outbox.AddRange(ready.Messages);
        foreach (var append in ready.Appends)
        {
            Outbox.Add(new Message.AppendRequest(
                Id, append.To, append.Term, append.Previous, Headers(append.Range), append.Commit,
                Configs(append.Range)));
        }

        if (ready.Write is { } write)
        {
            OnWrite(write);
            disk.Submit(
                write, Headers(write.Entries), Configs(write.Entries), [.. ready.HeldMessages], ready.Install);
            Invariant.Holds(
                ready.HeldMessages.Count == 0 || ready.HeldUntil == write.Id,
                $"messages wait for write {ready.HeldUntil} instead of the newest write, {write.Id}");
        }
        else if (disk.PendingCount > 0 && ready.HeldMessages.Count > 0)
        {
            disk.HoldAlso(ready.HeldMessages);
        }
        else
        {
            // Send these messages now: the write that they depend on is already durable, although the core has not been
            // notified of that yet.
            Outbox.AddRange(ready.HeldMessages);
        }

        for (var index = ready.Committed.First; index <= ready.Committed.Last; index = index.Next)
        {
            _toApply.Enqueue(core.Log.HeaderAt(index));
        }

        Reads.AddRange(ready.Reads);
        Refused.AddRange(ready.Refused.SelectMany(refused => refused.Proposals));
        SnapshotsToSend.AddRange(ready.Snapshots);
    }

    private EntryHeader[] Headers(EntryRange range)
    {
        var headers = new EntryHeader[range.Count];
        for (var i = 0; i < headers.Length; i++)
        {
            headers[i] = Core!.Log.HeaderAt(range.First + i);
        }

        return headers;
    }

    private ConfigEntry[] Configs(EntryRange range) =>
        [.. _configs.Where(config => config.Index >= range.First && config.Index <= range.Last)];
}
