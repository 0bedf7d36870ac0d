using System.Buffers;
using System.IO.Pipelines;

namespace Quorate.Server;

/// <summary>Wraps a connection's input, and passes the first bytes that are read to a callback.</summary>
internal sealed class FirstBytesReader(PipeReader inner, Action<ReadOnlySequence<byte>> look) : PipeReader
{
    private bool _hasLooked;

    /// <inheritdoc/>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _hasLooked ? inner.ReadAsync(cancellationToken) : ReadFirstAsync(cancellationToken);

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        var isThere = inner.TryRead(out result);
        if (isThere && !_hasLooked)
        {
            Look(result);
        }

        return isThere;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        inner.AdvanceTo(consumed, examined);

    /// <inheritdoc/>
    public override void CancelPendingRead() => inner.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

    private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellationToken)
    {
        var result = await inner.ReadAsync(cancellationToken);
        Look(result);
        return result;
    }

    private void Look(ReadResult result)
    {
        _hasLooked = !result.Buffer.IsEmpty;
        if (_hasLooked)
        {
            look(result.Buffer);
        }
    }
}
