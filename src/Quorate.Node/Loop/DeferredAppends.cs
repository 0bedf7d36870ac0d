namespace Quorate.Node;

/// <summary>
/// Defers incoming appends while apply is far behind. The late responses slow the leader down, which keeps memory
/// bounded. Owned by the node loop.
/// </summary>
internal sealed class DeferredAppends(GroupContext context, ApplyLoop apply)
{
    private readonly Queue<ArrivedFrame> _frames = new();
    private long _bytes;

    /// <summary>Whether incoming appends must be deferred.</summary>
    public bool MustDefer => apply.IsBehind;

    /// <summary>Defers an append. If the per-peer limit is exceeded it is dropped, and the leader resends it.</summary>
    public void Defer(ArrivedFrame frame)
    {
        if (_frames.Count > 0 && _bytes + frame.Length > context.Options.PeerBytesMax)
        {
            context.Metrics.FrameDropped();
            frame.Return();
            return;
        }

        _bytes += frame.Length;
        _frames.Enqueue(frame);
    }

    /// <summary>
    /// Dequeues the oldest deferred append. Returns false if there is none, or the apply loop is still far behind.
    /// </summary>
    public bool TryTake(out ArrivedFrame frame)
    {
        frame = default;
        if (_frames.Count == 0 || MustDefer)
        {
            return false;
        }

        frame = _frames.Dequeue();
        _bytes -= frame.Length;
        return true;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{_frames.Count} put off, {_bytes} bytes";
}
