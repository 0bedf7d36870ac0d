using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;

namespace Quorate.Mvcc;

/// <summary>
/// The results of recent commands with a request id, so that a duplicate gets the stored result instead of being
/// applied again (thesis 6.3). The oldest are removed when the table is full, or when the leader expires them.
/// </summary>
public sealed class SessionTable : ReplicatedTable
{
    /// <summary>A table without request ids.</summary>
    public static readonly SessionTable Empty = new(RequestRows.Empty);

    private const int RowBytes = 16 + (4 * 8) + 1;
    private readonly RequestRows _rows;

    private SessionTable(RequestRows rows) => _rows = rows;

    /// <summary>The log indexes of the requests that are remembered, the oldest first.</summary>
    public IEnumerable<ulong> Indexes => _rows.All.Select(static row => row.Index);

    /// <inheritdoc/>
    internal override string Name => "sessions";

    /// <inheritdoc/>
    internal override uint Level => 3;

    /// <inheritdoc/>
    internal override int Rows => _rows.Count;

    private bool IsFull => _rows.Count == TransactionLimits.RequestIdsMax;

    /// <inheritdoc/>
    internal override int RowLength(int row) => RowBytes + (_rows[row].Exceeded?.Length ?? 0);

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        var request = _rows[row];
        BinaryPrimitives.WriteUInt128LittleEndian(target, request.Id);
        BinaryPrimitives.WriteUInt64LittleEndian(target[16..], request.Fingerprint);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], request.Index);
        BinaryPrimitives.WriteInt64LittleEndian(target[32..], request.Revision.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[40..], request.Deleted);
        target[48] = (byte)request.Error;
        request.Exceeded?.Write(target[RowBytes..]);
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        Require(row.Length >= RowBytes, "has rows of at least 49 bytes");
        var request = new Row(
            BinaryPrimitives.ReadUInt128LittleEndian(row),
            BinaryPrimitives.ReadUInt64LittleEndian(row[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(row[24..]))
        {
            Revision = new Revision(BinaryPrimitives.ReadInt64LittleEndian(row[32..])),
            Deleted = BinaryPrimitives.ReadInt64LittleEndian(row[40..]),
            Error = (ApplyError)row[48],
            Exceeded = ExceededLimit.Read(row[RowBytes..]),
        };
        Require(
            request.Error == ApplyError.LimitExceeded ? request.Exceeded is not null : row.Length == RowBytes,
            "has rows of 49 bytes, followed by the limit if one was exceeded");
        Require(_rows.Count == 0 || _rows[^1].Index < request.Index, "has its requests by ascending log index");
        Require(_rows.Find(request.Id) is null, "has each request id once");
        return With(request);
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) => kind == CommandFormat.Forget;

    /// <inheritdoc/>
    internal override ReplicatedTable Apply(ReadOnlySpan<byte> body, out ApplyError error)
    {
        if (body.Length != sizeof(ulong))
        {
            return base.Apply(body, out error);
        }

        error = ApplyError.None;
        var upTo = BinaryPrimitives.ReadUInt64LittleEndian(body);
        return new SessionTable(_rows.RemoveOldest(Indexes.TakeWhile(index => index <= upTo).Count()));
    }

    internal bool TryGet(UInt128 id, [NotNullWhen(true)] out Row? row) => (row = _rows.Find(id)) is not null;

    /// <summary>
    /// Whether the result of a request may be gone before its time. Only a full table evicts unexpired results.
    /// </summary>
    internal bool MayHaveEvicted(Revision firstTriedAfter) =>
        IsFull && firstTriedAfter != Revision.None && firstTriedAfter <= _rows[0].Revision;

    /// <summary>Returns the table with a request added, evicting the oldest if it is full.</summary>
    internal SessionTable With(Row request) => new((IsFull ? _rows.RemoveOldest(1) : _rows).Add(request));

    /// <summary>One request and its result.</summary>
    /// <param name="Id">The session id (low 64 bits) and request number from the command's header.</param>
    /// <param name="Fingerprint">A hash of the command's kind and body.</param>
    /// <param name="Index">Its log index.</param>
    internal sealed record Row(UInt128 Id, ulong Fingerprint, ulong Index)
    {
        public Revision Revision { get; init; }

        public long Deleted { get; init; }

        public ApplyError Error { get; init; }

        public ExceededLimit? Exceeded { get; init; }
    }
}
