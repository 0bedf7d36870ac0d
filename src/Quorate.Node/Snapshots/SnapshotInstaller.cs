using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Loads a snapshot into a new state machine, one bounded step at a time.</summary>
internal sealed class SnapshotInstaller : IDisposable
{
    private readonly StoredState _stored;
    private readonly CheckpointLoader? _checkpoint;
    private readonly StateLoader? _whole;
    private readonly IEnumerator<long>? _pieces;

    /// <param name="stored">The snapshot, which the installer takes ownership of.</param>
    /// <param name="options">The settings of the state machine.</param>
    /// <param name="stepBytes">
    /// The bytes to load per step from a single-file snapshot. A checkpoint is loaded one segment per step.
    /// </param>
    public SnapshotInstaller(StoredState stored, StateMachineOptions options, int stepBytes)
    {
        _stored = stored;
        if (stored.Checkpoint is { } checkpoint)
        {
            _checkpoint = new CheckpointLoader(checkpoint, options);
        }
        else
        {
            _whole = new StateLoader(options);
            _pieces = stored.ReadWhole(_whole.Feed, stepBytes).GetEnumerator();
        }
    }

    /// <summary>What is being loaded.</summary>
    public SnapshotMetadata Metadata => _stored.Metadata;

    /// <summary>The bytes that have been read so far, and the total to read.</summary>
    public (long Done, long Total) Progress => _checkpoint is null
        ? (_pieces!.Current, _stored.Whole!.ContentLength)
        : (_checkpoint.LoadedBytes, _checkpoint.TotalBytes);

    /// <summary>Loads the next part of the snapshot. Returns true when nothing is left to load.</summary>
    /// <exception cref="Storage.DamageException">A file is damaged.</exception>
    /// <exception cref="StateFormatException">It is intact, but from a later version.</exception>
    public bool Step() => !(_checkpoint?.Step() ?? _pieces!.MoveNext());

    /// <summary>Finishes loading and returns the state machine, which the caller then owns.</summary>
    public StateMachine Complete()
    {
        var machine = _checkpoint?.Complete() ?? _whole!.Complete();
        Invariant.Holds(
            machine.Applied.Index == Metadata.Last.Index.Value,
            $"snapshot {Metadata.Last} contains the state at entry {machine.Applied}");
        Dispose();
        return machine;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _checkpoint?.Dispose();
        _pieces?.Dispose();
        _whole?.Dispose();
        _stored.Dispose();
    }
}
