namespace Quorate.Mvcc;

/// <summary>
/// Builds a state machine from a snapshot's bytes, fed in pieces of any size; see docs/format/state.md. It cannot be
/// used after an exception.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StateLoader : IDisposable
{
    private readonly StateMachine _state;
    private readonly StateReader _reader;
    private bool _isHandedOver;

    /// <summary>Creates a loader with an empty state machine.</summary>
    public StateLoader(StateMachineOptions options)
    {
        _state = new StateMachine(options);
        _state.BeginRestore();
        _reader = new StateReader(options, _state.Table);
    }

    /// <summary>Processes the next bytes.</summary>
    /// <exception cref="StateFormatException">The bytes are damaged, or use an unknown table or version.</exception>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_isHandedOver, this);
        _reader.Feed(bytes);
    }

    /// <summary>Ends the loading and hands over the state machine; called once.</summary>
    /// <exception cref="StateFormatException">The snapshot is truncated.</exception>
    public StateMachine Complete()
    {
        ObjectDisposedException.ThrowIf(_isHandedOver, this);
        _reader.Complete();
        _isHandedOver = true;
        _state.EndRestore(_reader.Meta, _reader.Tables);
        return _state;
    }

    /// <summary>Frees the state machine, unless <see cref="Complete"/> has returned it.</summary>
    public void Dispose()
    {
        if (!_isHandedOver)
        {
            _isHandedOver = true;
            _state.Dispose();
        }
    }
}
