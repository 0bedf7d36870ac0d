using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The directory id that each peer presented on first contact. Thread-safe.</summary>
internal sealed class PeerNotes(IReadOnlyList<PeerNote> durable)
{
    private readonly Lock _gate = new();
    private PeerNote[] _notes = [.. durable];

    /// <summary>A member's recorded directory id, or null.</summary>
    public UInt128? Find(NodeId member)
    {
        foreach (var note in Volatile.Read(ref _notes))
        {
            if (note.Member == member)
            {
                return note.Directory;
            }
        }

        return null;
    }

    /// <summary>Records a member's directory id. Returns false if one is already recorded.</summary>
    public bool TryAdd(PeerNote note)
    {
        lock (_gate)
        {
            if (Find(note.Member) is not null)
            {
                return false;
            }

            Volatile.Write(ref _notes, [.. _notes, note]);
            return true;
        }
    }
}
