using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// The durable part of a node's log, built from synced frames without consulting the node. Outgoing messages are
/// checked against it.
/// </summary>
internal sealed class DurableLog
{
    private readonly List<ulong> _terms = [];

    public HardState HardState { get; private set; }

    public EntryId Before { get; private set; }

    /// <summary>The durable commit index, which never decreases.</summary>
    public LogIndex Commit { get; private set; }

    public LogIndex LastIndex => Before.Index + _terms.Count;

    public EntryId Last => _terms.Count == 0 ? Before : new EntryId(new Term(_terms[^1]), LastIndex);

    /// <summary>Whether this entry is durable, in the log or in a snapshot.</summary>
    public bool Holds(EntryId id) =>
        id.Index <= Before.Index || (id.Index <= LastIndex && TermAt(id.Index) == id.Term);

    public Term TermAt(LogIndex index) => new(_terms[(int)(index.Value - Before.Index.Value) - 1]);

    /// <summary>Updates this log with the contents of a WAL frame that has been synced to disk.</summary>
    public void Apply(DurableFrame frame)
    {
        HardState = frame.HardState;
        Commit = LogIndex.Max(Commit, frame.Commit);
        if (frame.Install is { } install)
        {
            Install(install, frame.KeepSuffix);
        }

        if (frame.Entries.Count > 0)
        {
            CutBehind(frame.Entries[0].Index.Previous, frame.Base);
            _terms.AddRange(frame.Entries.Select(entry => entry.Term.Value));
        }
    }

    /// <summary>Resets to the state that recovery has made durable.</summary>
    public void Restart(HardState hardState, RaftLog log)
    {
        HardState = hardState;
        Commit = LogIndex.Min(Commit, log.LastIndex);
        Before = log.Before;
        _terms.Clear();
        for (var index = log.First; index <= log.LastIndex; index = index.Next)
        {
            _terms.Add(log.IdAt(index).Term.Value);
        }
    }

    public DurableLog Copy()
    {
        var copy = new DurableLog { HardState = HardState, Before = Before, Commit = Commit };
        copy._terms.AddRange(_terms);
        return copy;
    }

    /// <summary>
    /// Whether a recovered log equals this one. A snapshot may replace a prefix, but the tail must match.
    /// </summary>
    public bool IsSameAs(HardState hardState, RaftLog log)
    {
        // Special case: the process stopped after it stored a snapshot from the leader, but before its log recorded the
        // install. Recovery then replaces a shorter or conflicting log with the snapshot, and may adopt its newer term.
        if (log.Last == log.Before && !Holds(log.Before))
        {
            return hardState == HardState
                || (log.Before.Term > HardState.Term && hardState == new HardState(log.Before.Term, NodeId.None));
        }

        if (hardState != HardState || log.Last != Last)
        {
            return false;
        }

        for (var index = LogIndex.Max(log.First, Before.Index.Next); index <= LastIndex; index = index.Next)
        {
            if (log.IdAt(index).Term != TermAt(index))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Whether the member has lost this log in a restart, but still knows an upper bound on its last entry. The member
    /// uses that bound to deny its vote to candidates that may lack the lost entries. Its acknowledgements of those
    /// entries therefore still count toward a commit quorum; see docs/raft/lost-log.md.
    /// </summary>
    public bool IsLostBy(RaftCore core) =>
        core.Log.Last == EntryId.Zero && core.HardState.Term > HardState.Term && core.LastHeld >= Last
        && core.LastHeld != EntryId.Zero;

    /// <summary>Returns the other log if it has later entries, and otherwise a copy of this log.</summary>
    public DurableLog OrNewer(DurableLog? other) => other is null || Last >= other.Last ? Copy() : other;

    public bool IsPrefixOf(TermList leader) =>
        (int)LastIndex.Value <= leader.Last && leader.TermAt((int)LastIndex.Value) == Last.Term.Value;

    public override string ToString() => $"{HardState} ({Before})..{Last}";

    private void Install(EntryId last, bool keepSuffix)
    {
        var isKept = keepSuffix && last.Index <= LastIndex && Holds(last) && last.Index > Before.Index;
        if (isKept)
        {
            _terms.RemoveRange(0, (int)(last.Index.Value - Before.Index.Value));
        }
        else
        {
            _terms.Clear();
        }

        Before = last;
    }

    private void CutBehind(LogIndex index, EntryId frameBase)
    {
        if (index < Before.Index)
        {
            Before = frameBase;
            _terms.Clear();
            return;
        }

        var kept = (int)(index.Value - Before.Index.Value);
        if (kept > _terms.Count)
        {
            throw new CheckerException("Durability", $"a frame begins behind {index}; the log on disk ends at {Last}");
        }

        _terms.RemoveRange(kept, _terms.Count - kept);
    }
}

/// <summary>One log frame, as submitted to the disk.</summary>
internal sealed class DurableFrame
{
    public required HardState HardState { get; init; }

    public required EntryId Base { get; init; }

    public required LogIndex Commit { get; init; }

    public required IReadOnlyList<EntryId> Entries { get; init; }

    public EntryId? Install { get; init; }

    public bool KeepSuffix { get; init; }

    /// <summary>Parses the WAL frame that a pending disk write contains.</summary>
    public static DurableFrame Read(DiskWrite write, Action<EntryHeader, ReadOnlyMemory<byte>> found)
    {
        var plan = write.Plan ?? throw new SimulatorException("a log write without a plan");
        var bytes = new byte[write.Buffers.Sum(buffer => buffer.Length)];
        var at = 0;
        foreach (var buffer in write.Buffers)
        {
            buffer.CopyTo(bytes.AsMemory(at));
            at += buffer.Length;
        }

        var entries = new List<EntryId>();
        at = plan.Header.Bytes;
        for (var i = 0; i < plan.Header.Records; i++)
        {
            if (!EntryRecord.TryReadKind(bytes.AsSpan(at), out _, out var header, out var payload))
            {
                throw new CheckerException("Durability", $"record {i} of {write} cannot be read");
            }

            if ((byte)header.Kind != InstallMarker.Kind)
            {
                entries.Add(header.Id);
                found(header, bytes.AsMemory(at + EntryRecord.PayloadOffset, payload.Length));
            }

            at += header.Length;
        }

        var part = plan.Parts.Single();
        return new DurableFrame
        {
            HardState = part.Part.HardState,
            Base = part.Part.Base,
            Commit = part.Part.CommitHint,
            Entries = entries,
            Install = part.Marker?.Metadata.Last,
            KeepSuffix = part.Marker?.KeepSuffix ?? false,
        };
    }
}
