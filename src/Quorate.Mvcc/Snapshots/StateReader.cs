using System.Diagnostics.CodeAnalysis;

namespace Quorate.Mvcc;

/// <summary>
/// Parses and validates every row of a snapshot, from chunks of any size; see docs/format/state.md. Loading and
/// inspecting both use it, so they report the same errors. It keeps the small tables, and passes key versions to a
/// sink.
/// </summary>
internal sealed class StateReader : FrameReader.IRows
{
    private readonly uint _levelKnown;
    private readonly IVersionSink? _versions;
    private readonly FrameReader _frame;
    private readonly StateTableOrder _order;
    private MetaRow _meta;
    private long _lastRevision;
    private long _lastSub;
    private bool _isFaulted;

    /// <summary>Creates a reader.</summary>
    /// <param name="options">The settings of the state machine that would load the snapshot.</param>
    /// <param name="versions">Receives the key versions. If null, they are only validated.</param>
    public StateReader(StateMachineOptions options, IVersionSink? versions)
    {
        _levelKnown = options.FeatureLevel;
        _versions = versions;
        Tables = ReplicatedTables.Empty(options);
        _order = new StateTableOrder(Tables);
        _frame = new FrameReader(this);
    }

    /// <summary>The snapshot's metadata fields. They are all set once the whole snapshot has been read.</summary>
    public MetaRow Meta => _meta;

    /// <summary>The small replicated tables, such as leases and users, as read so far.</summary>
    public ReplicatedTables Tables { get; private set; }

    /// <summary>Processes the next bytes.</summary>
    /// <exception cref="StateFormatException">The bytes are damaged, or use an unknown table or version.</exception>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        if (_isFaulted)
        {
            throw new StateFormatException("The snapshot was already found to be damaged.");
        }

        _isFaulted = true;
        _frame.Feed(bytes);
        _isFaulted = false;
    }

    /// <summary>Checks that the snapshot is complete, after the last bytes.</summary>
    /// <exception cref="StateFormatException">The snapshot is truncated.</exception>
    public void Complete()
    {
        if (_isFaulted || !_frame.IsDone || !_meta.IsWhole)
        {
            throw new StateFormatException("The snapshot is truncated.");
        }

        if (!Tables.Floors.IsAtOrBelow(_meta.CompactRevision))
        {
            throw StateFormatException.Broken(Tables.Floors.Name, "has no floor above the compact revision");
        }
    }

    /// <inheritdoc/>
    void FrameReader.IRows.BeginTable(string name, int version) => _order.Begin(name, version);

    /// <inheritdoc/>
    void FrameReader.IRows.Row(ReadOnlySpan<byte> row)
    {
        if (_order.IsMeta)
        {
            _meta.Take(row, _levelKnown);
        }
        else if (_order.IsKv)
        {
            TakeVersion(row);
        }
        else
        {
            Tables = Tables.With(Tables[_order.At].WithRow(row, _meta.Limits));
        }
    }

    /// <inheritdoc/>
    void FrameReader.IRows.EndTable()
    {
        if (_order.IsMeta && !_meta.IsWhole)
        {
            throw StateFormatException.Broken(StateFormat.Meta, "has all its fields");
        }
    }

    private static void Require([DoesNotReturnIf(false)] bool holds, string invariant)
    {
        if (!holds)
        {
            throw StateFormatException.Broken(StateFormat.Kv, invariant);
        }
    }

    private void TakeVersion(ReadOnlySpan<byte> row)
    {
        Require(row.Length >= StateFormat.KvFixedBytes, "has rows with all fields");
        Require(KvRow.KeyLengthOf(row) <= row.Length - StateFormat.KvFixedBytes, "has keys that end within their rows");
        var flags = StateFormat.TombstoneFlag
            | (_meta.FeatureLevel < Stamp.FirstLevel ? 0 : StateFormat.StampFlag | StateFormat.EndFlag);
        Require(row[12] <= flags, "has no flags but those of its feature level");
        var version = KvRow.Read(row);
        Require(row[12] < StateFormat.StampFlag || version.Stamp.IsKnown, "has well-formed stamps");
        Validate(version);
        _versions?.Add(version);
    }

    private void Validate(in KvRow version)
    {
        var isNext = version.ModRevision > _lastRevision
            || (version.ModRevision == _lastRevision && version.SubRevision > _lastSub);
        Require(isNext && version.ModRevision > 0, "has its versions in the order of their revisions");
        Require(version.ModRevision <= _meta.Revision.Value, "has no version newer than the store");
        Require(
            version.IsTombstone
                ? version is { CreateRevision: 0, Version: 0, Lease: 0, Value.IsEmpty: true }
                : version.CreateRevision > 0 && version.CreateRevision <= version.ModRevision && version.Version > 0,
            "has versions whose fields fit together");
        _lastRevision = version.ModRevision;
        _lastSub = version.SubRevision;
    }
}
