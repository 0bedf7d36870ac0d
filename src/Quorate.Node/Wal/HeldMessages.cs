using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// A queue of responses that wait for an fsync. Duplicates are dropped, because peers keep retrying while a disk is
/// stalled and need only one response.
/// </summary>
internal sealed class HeldMessages
{
    private readonly Queue<(Message Message, WriteId Until)> _held = new();

    /// <summary>The number of held messages.</summary>
    public int Count => _held.Count;

    /// <summary>Keeps a message until every write up to <paramref name="until"/> is durable.</summary>
    public void Add(Message message, WriteId until)
    {
        foreach (var (waiting, _) in _held)
        {
            if (waiting == message)
            {
                return;
            }
        }

        _held.Enqueue((message, until));
    }

    /// <summary>Moves the messages whose write is durable to <paramref name="released"/>.</summary>
    public void Release(WriteId persisted, List<Message> released)
    {
        while (_held.TryPeek(out var first) && first.Until <= persisted)
        {
            released.Add(_held.Dequeue().Message);
        }
    }
}
