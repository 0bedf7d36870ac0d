using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>Rebuilds the logs of all groups, frame by frame.</summary>
internal sealed class WalReplay
{
    private readonly SortedList<GroupId, GroupReplay> _groups = [];

    /// <summary>The groups seen so far.</summary>
    public IReadOnlyList<GroupReplay> Groups => [.. _groups.Values];

    public ulong Frames { get; private set; }

    /// <summary>Replays the next frame of the log.</summary>
    /// <exception cref="DamageException">The frame contradicts earlier frames.</exception>
    public void Take(SegmentImage image, in FrameHeader frame)
    {
        var at = frame.Offset + frame.Bytes;
        foreach (ref readonly var part in frame.Parts.Span)
        {
            if (!_groups.TryGetValue(part.Group, out var group))
            {
                group = new GroupReplay(part.Group);
                _groups.Add(part.Group, group);
            }

            group.Take(image, part, at);
            at += part.RecordBytes;
        }

        Frames++;
    }
}

/// <summary>Rebuilds the log of one group.</summary>
internal sealed class GroupReplay(GroupId id)
{
    private readonly List<EntryHeader> _headers = [];
    private readonly List<ConfigEntry> _configs = [];
    private SnapshotMetadata? _install;
    private LogIndex _commitHint;
    private HardState _hardState;
    private bool _isBegun;
    private PendingSync? _pendingSync;

    public GroupId Id => id;

    public EntryTable Table { get; } = new();

    /// <inheritdoc cref="WalRecovered.SkippedReadError"/>
    public DamageException? SkippedReadError { get; set; }

    public GroupState State => new(id, Table.Last, _hardState);

    /// <summary>
    /// Replays the group's part of the next frame, whose records start at offset <paramref name="at"/>.
    /// </summary>
    public void Take(SegmentImage image, in FramePart part, int at)
    {
        var start = at;
        var end = at + part.RecordBytes;
        var marker = ReadMarker(image, part, ref at);
        if (Begin(marker, part.Base, hasEntries: at < end) is { } fault)
        {
            throw Damage(image, start, fault);
        }

        while (at < end)
        {
            at += AddEntry(image, at);
        }

        _hardState = part.HardState;

        // Never lower the commit index. The WAL appends an empty frame when it is idle, and that frame's commit index
        // may be out of date.
        _commitHint = LogIndex.Max(_commitHint, part.CommitHint);
        _install = marker?.Metadata ?? _install;
    }

    /// <summary>Records that the recovered log could not be made durable yet, because the disk is full.</summary>
    /// <param name="unconfirmed">
    /// The last WAL frame's parts, one per Raft group; empty if that frame is known to be durable.
    /// </param>
    public void PostponeSync(ReadOnlySpan<FramePart> unconfirmed)
    {
        _pendingSync = new PendingSync(DurableUpTo: null);
        foreach (ref readonly var part in unconfirmed)
        {
            if (part.Group == id)
            {
                _pendingSync = new PendingSync(part.Base.Index);
            }
        }
    }

    public WalRecovered ToRecovered() => new()
    {
        PendingSync = _pendingSync,
        SkippedReadError = SkippedReadError,
        HardState = _hardState,
        Install = _install,
        Before = Table.Before,
        Entries = _headers,
        Configs = _configs,
        Mark = Table.Last,
        CommitHint = LogIndex.Min(_commitHint, Table.LastIndex),
    };

    private static InstallMarker? ReadMarker(SegmentImage image, in FramePart part, ref int at)
    {
        if (part.RecordBytes == 0
            || !EntryRecord.TryReadKind(image.Bytes[at..], out _, out var first, out var payload)
            || (byte)first.Kind != InstallMarker.Kind)
        {
            return null;
        }

        var marker = InstallMarker.Read(first.Id, payload);
        if (marker is null)
        {
            throw Damage(image, at, "the marker of an installed snapshot cannot be read");
        }

        at += first.Length;
        return marker;
    }

    private static DamageException Damage(SegmentImage image, int at, string what) =>
        new(image.Segment.File.Path, at, what);

    /// <summary>
    /// Applies a frame's snapshot installation and truncation. Returns an error if they contradict the log, or null.
    /// </summary>
    private string? Begin(InstallMarker? marker, EntryId partBase, bool hasEntries)
    {
        var before = Table.Before.Index;
        if (!_isBegun)
        {
            // Older segments were trimmed, so the log starts with the first frame that is replayed.
            Table.Restart(partBase);
            _isBegun = true;
        }
        else if (Table.Begin(marker, partBase, hasEntries) is { } fault)
        {
            return fault;
        }

        TrimToTable(before);
        return null;
    }

    // Trims _headers and _configs to the log entries that remain in Table. Table loses entries only at its start or its
    // end.
    private void TrimToTable(LogIndex before)
    {
        if (Table.Count == 0)
        {
            _headers.Clear();
            _configs.Clear();
            return;
        }

        _headers.RemoveRange(0, (int)(Table.Before.Index - before));
        _headers.RemoveRange(Table.Count, _headers.Count - Table.Count);
        _configs.RemoveAll(config => config.Index <= Table.Before.Index || config.Index > Table.LastIndex);
    }

    // Replays the entry record at an offset, and returns its length.
    private int AddEntry(SegmentImage image, int at)
    {
        // The checksums were verified when the frame was found, so only the kind can be wrong.
        if (!EntryRecord.TryRead(image.Bytes[at..], out var header, out var payload))
        {
            throw Damage(image, at, "a record has an unknown kind");
        }

        if (header.Id.Index != Table.LastIndex.Next)
        {
            throw Damage(image, at, $"entry {header.Id} does not follow {Table.Last}");
        }

        if (header.Kind == EntryKind.ConfigChange)
        {
            if (!ClusterConfig.TryRead(payload, out var config))
            {
                throw Damage(image, at, $"the configuration in entry {header.Id} cannot be read");
            }

            _configs.Add(new ConfigEntry(header.Id.Index, config));
        }

        _headers.Add(header);
        Table.Add(new EntryPlace(header.Id.Term, image.Segment.Id, at, header.Length));
        return header.Length;
    }
}
