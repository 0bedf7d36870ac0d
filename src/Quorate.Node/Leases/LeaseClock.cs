using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// When was an entry applied here? Noted now and then, so that one note serves all leases: a lease is over when the
/// entry that last renewed it was applied longer ago than the lease lives. A note is never earlier than what it stands
/// for, so no lease ends early, on whichever member; one that has just started counts from its start.
/// </summary>
/// <remarks>Written by the node loop, read by any thread.</remarks>
internal sealed class LeaseClock(int ticksPerSecond)
{
    /// <summary>How often a note is made.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private const int NotesMax = 4096;
    private const int PartOfAge = 64;
    private readonly Lock _gate = new();
    private readonly List<(ulong Index, long Tick)> _notes = [];

    /// <summary>Ticks between two notes.</summary>
    public int TicksPerSecond => ticksPerSecond;

    /// <summary>Everything up to an index is applied now.</summary>
    public void Note(ulong applied, long tick)
    {
        lock (_gate)
        {
            if (_notes.Count > 0 && _notes[^1].Index >= applied)
            {
                return;
            }

            _notes.Add((applied, tick));
            if (_notes.Count > NotesMax)
            {
                ThinOut(tick);
            }
        }
    }

    /// <summary>Whole seconds until a lease is over; below 0 once it is.</summary>
    public long SecondsLeft(in Lease lease, long now) =>
        lease.TimeToLive - ((now - TickOf(lease.RenewedAt, now)) / ticksPerSecond);

    /// <summary>How long ago an entry was applied, at least.</summary>
    public long MsSince(ulong index, long now) => (now - TickOf(index, now)) * 1000 / ticksPerSecond;

    // The first note that covers it. What is newer than all notes was applied just now.
    private long TickOf(ulong index, long now)
    {
        lock (_gate)
        {
            var (low, high) = (0, _notes.Count);
            while (low < high)
            {
                var middle = (low + high) >> 1;
                (low, high) = _notes[middle].Index < index ? (middle + 1, high) : (low, middle);
            }

            return low == _notes.Count ? now : _notes[low].Tick;
        }
    }

    // What a dropped note stood for counts from the next one: later by a small part of its age.
    private void ThinOut(long now)
    {
        var kept = 1;
        for (var i = 1; i < _notes.Count; i++)
        {
            var next = i + 1 < _notes.Count ? _notes[i + 1].Tick : long.MaxValue;
            if (next == long.MaxValue || next - _notes[kept - 1].Tick > (now - next) / PartOfAge)
            {
                _notes[kept++] = _notes[i];
            }
        }

        _notes.RemoveRange(kept, _notes.Count - kept);
    }
}
