namespace Quorate.Node;

/// <summary>
/// How much waits to be read by somebody who watches. Once it was found full it stays so until half of it is read: then
/// all watchers that were refused meanwhile are to be offered again, and there is more than one change to offer them.
/// </summary>
/// <param name="max">How much may wait before changes are refused; the last that is taken may exceed it.</param>
public sealed class WatchRoom(long max)
{
    private readonly Lock _gate = new();
    private long _taken;

    // The bound that was reached, while it is full.
    private long? _fullAt;

    /// <summary>Whether changes are to be refused. Who is told so is offered them again after a return.</summary>
    /// <param name="isScarce">Whether a sixteenth of the room must do for now.</param>
    public bool IsFull(bool isScarce = false)
    {
        lock (_gate)
        {
            var bound = isScarce ? max / 16 : max;
            _fullAt ??= _taken >= bound ? bound : null;
            return _fullAt is not null;
        }
    }

    /// <summary>Something waits.</summary>
    public void Take(long size)
    {
        lock (_gate)
        {
            _taken += size;
        }
    }

    /// <summary>
    /// Something was read. True when <see cref="WatchHub.Resume"/> must be called: somebody was refused, and has room
    /// now.
    /// </summary>
    public bool Return(long size)
    {
        lock (_gate)
        {
            _taken -= size;
            var hasRoomAgain = _taken <= _fullAt / 2;
            _fullAt = hasRoomAgain ? null : _fullAt;
            return hasRoomAgain;
        }
    }
}
