using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The effects of the next frame on one group. Each group reuses one instance for all frames.</summary>
internal sealed class PartPlan(GroupLog log)
{
    public GroupLog Log => log;

    /// <summary>The header of this group's part of the WAL frame.</summary>
    public FramePart Part { get; set; }

    public InstallMarker? Marker { get; set; }

    /// <summary>
    /// The id of the last write request that this frame stores for the Raft group; <c>WriteId.None</c> if the frame
    /// only repeats the group's state.
    /// </summary>
    public WriteId UpTo { get; set; }

    /// <summary>The group's last entry after this frame.</summary>
    public EntryId Last { get; set; }

    /// <summary>Whether the frame changes the group's term or vote.</summary>
    public bool ChangesHardState { get; set; }

    /// <summary>The file locations of this group's entries in the frame, in log order.</summary>
    public List<EntryPlace> Places { get; } = [];

    /// <summary>
    /// Fills <c>Places</c> with the location of each of the batch's entries in a WAL segment. The entries follow any
    /// <see cref="InstallMarker"/>, and the last one ends at offset <c>end</c>.
    /// </summary>
    public void Place(WalBatch? batch, ulong segment, int end)
    {
        Places.Clear();
        if (batch is null)
        {
            return;
        }

        var at = end - (int)batch.Bytes;
        foreach (var entry in batch.Headers)
        {
            Places.Add(new EntryPlace(entry.Id.Term, segment, at, entry.Length));
            at += entry.Length;
        }
    }
}
