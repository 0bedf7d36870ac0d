namespace Quorate.Mvcc;

/// <summary>
/// Checks whether this node could load a snapshot that it is receiving, before the rest of the node learns of that
/// snapshot. The bytes may arrive in chunks of any size. The inspector keeps only the row being parsed and small tables
/// such as leases, never the store's keys. It cannot be used after it has thrown.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StateInspector
{
    private readonly StateReader _reader;

    /// <summary>Creates an inspector.</summary>
    /// <param name="options">The settings of the state machine that would load the snapshot.</param>
    public StateInspector(StateMachineOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _reader = new StateReader(options, versions: null);
    }

    /// <summary>Processes the next bytes.</summary>
    /// <exception cref="StateFormatException">The bytes are damaged, or use an unknown table or version.</exception>
    public void Feed(ReadOnlySpan<byte> bytes) => _reader.Feed(bytes);

    /// <summary>Checks that the snapshot is complete, after the last bytes.</summary>
    /// <exception cref="StateFormatException">The snapshot is truncated.</exception>
    public void Complete() => _reader.Complete();
}
