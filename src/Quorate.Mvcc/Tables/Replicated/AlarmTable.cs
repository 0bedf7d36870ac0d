using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>The replicated alarms. Immutable; every change makes a new table.</summary>
public sealed class AlarmTable : ReplicatedTable
{
    /// <summary>The maximum number of active alarms. It is part of the command format.</summary>
    public const int AlarmsMax = 1024;

    /// <summary>The feature level that introduces corruption alarms and self-clearing alarms.</summary>
    public const uint LevelOfAllKinds = 3;

    /// <summary>A table without alarms.</summary>
    public static readonly AlarmTable Empty = new([]);

    private const int RowBytes = 1 + sizeof(ulong);

    private readonly Row[] _rows;

    private AlarmTable(Row[] rows)
    {
        _rows = rows;
        Alarms = Array.ConvertAll(rows, static row => row.Alarm);
        StopsPuts = Array.Exists(rows, static row => row.Alarm.Kind == AlarmKind.NoSpace);
        StopsWrites = Array.Exists(rows, static row => row is { Alarm.Kind: AlarmKind.Corrupt, ClearsItself: false });
    }

    /// <summary>The alarms, by ascending member, then kind.</summary>
    public IReadOnlyList<Alarm> Alarms { get; }

    /// <summary>Whether an alarm blocks puts.</summary>
    public bool StopsPuts { get; }

    /// <summary>Whether an alarm blocks all client writes.</summary>
    public bool StopsWrites { get; }

    /// <inheritdoc/>
    internal override string Name => "alarms";

    /// <inheritdoc/>
    internal override uint Level => 2;

    /// <inheritdoc/>
    internal override int Rows => _rows.Length;

    /// <summary>
    /// Whether this alarm is active and is disarmed automatically when its cause is gone; see
    /// <see cref="AlarmCommand"/>.
    /// </summary>
    public bool ClearsItself(Alarm alarm) => _rows.Contains(new Row(alarm, ClearsItself: true));

    /// <inheritdoc/>
    internal override int RowLength(int row) => RowBytes;

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        var (alarm, clearsItself) = _rows[row];
        target[0] = Alarm.ByteOf(alarm.Kind, clearsItself);
        BinaryPrimitives.WriteUInt64LittleEndian(target[1..], alarm.MemberId);
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        Require(TryRead(row, out var next), "has rows of a known kind of alarm and a member");
        Require(_rows.Length == 0 || _rows[^1].Order.CompareTo(next.Order) < 0, "has its alarms by ascending member");
        return new AlarmTable([.. _rows, next]);
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) => kind is CommandFormat.Alarm or CommandFormat.AnyAlarm;

    /// <inheritdoc/>
    internal override uint LevelOf(byte kind) => kind == CommandFormat.AnyAlarm ? LevelOfAllKinds : Level;

    /// <inheritdoc/>
    internal override ReplicatedTable Apply(ReadOnlySpan<byte> body, out ApplyError error)
    {
        // The body is one byte, 1 to raise the alarm or 0 to clear it, followed by the alarm's row.
        error = ApplyError.None;
        if (body.Length != CommandFormat.AlarmBytes || body[0] > 1 || !TryRead(body[1..], out var row))
        {
            error = ApplyError.Malformed;
            return this;
        }

        // A command for a self-clearing alarm must not replace or clear an active alarm that only an operator may
        // disarm.
        if (row.ClearsItself && _rows.Contains(row with { ClearsItself = false }))
        {
            return this;
        }

        var others = Array.FindAll(_rows, other => other.Alarm != row.Alarm);
        var clearsAlarm = body[0] == 0;
        if (clearsAlarm)
        {
            return new AlarmTable(others);
        }

        if (others.Length >= AlarmsMax)
        {
            // A full alarm table has no error code of its own.
            error = ApplyError.TooManyMembers;
            return this;
        }

        return new AlarmTable([.. others.Append(row).OrderBy(static each => each.Order)]);
    }

    private static bool TryRead(ReadOnlySpan<byte> bytes, out Row row)
    {
        row = default;
        if (bytes.Length != RowBytes || !Alarm.TryReadKind(bytes[0], out var kind, out var clearsItself))
        {
            return false;
        }

        row = new Row(new Alarm(BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]), kind), clearsItself);
        return true;
    }

    private readonly record struct Row(Alarm Alarm, bool ClearsItself)
    {
        public (ulong, byte) Order => (Alarm.MemberId, (byte)Alarm.Kind);
    }
}
