using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>Writes the snapshot stream of docs/format/state.md: tables, rows and their checksum.</summary>
internal sealed class StateWriter
{
    private uint _checksum;

    public void Begin(IBufferWriter<byte> target)
    {
        var bytes = StateFormat.Magic.Length + sizeof(ushort);
        var span = target.GetSpan(bytes)[..bytes];
        StateFormat.Magic.CopyTo(span);
        BinaryPrimitives.WriteUInt16LittleEndian(span[StateFormat.Magic.Length..], StateFormat.Version);
        Commit(target, span);
    }

    /// <summary>Writes everything that precedes the first key version.</summary>
    public void BeginState(IBufferWriter<byte> target, in MetaRow meta)
    {
        Begin(target);
        BeginTable(target, StateFormat.Meta, StateFormat.MetaVersion);
        foreach (var at in meta.Rows)
        {
            var row = Row(target, MetaRow.LengthOf(at), out var body);
            meta.Write(at, body);
            Commit(target, row);
        }

        EndTable(target);
        BeginTable(target, StateFormat.Kv, StateFormat.KvVersion);
    }

    public void WriteVersion(IBufferWriter<byte> target, in KvRow kv)
    {
        var row = Row(target, kv.HeadLength + kv.Value.Length, out var body);
        kv.WriteWithoutValue(body);
        kv.Value.CopyTo(body[kv.HeadLength..]);
        Commit(target, row);
    }

    /// <summary>Writes one row of a table; returns how many bytes it took.</summary>
    public int WriteRow(IBufferWriter<byte> target, ReplicatedTable table, int at)
    {
        var row = Row(target, table.RowLength(at), out var body);
        table.WriteRow(at, body);
        return Commit(target, row);
    }

    public void BeginTable(IBufferWriter<byte> target, string name, ushort version)
    {
        var bytes = 1 + name.Length + sizeof(ushort);
        var span = target.GetSpan(bytes)[..bytes];
        span[0] = (byte)name.Length;
        Encoding.ASCII.GetBytes(name, span[1..]);
        BinaryPrimitives.WriteUInt16LittleEndian(span[(1 + name.Length)..], version);
        Commit(target, span);
    }

    public void EndTable(IBufferWriter<byte> target)
    {
        var span = target.GetSpan(sizeof(uint))[..sizeof(uint)];
        span.Clear();
        Commit(target, span);
    }

    public void End(IBufferWriter<byte> target)
    {
        var span = target.GetSpan(1)[..1];
        span[0] = 0;
        Commit(target, span);
        BinaryPrimitives.WriteUInt32LittleEndian(target.GetSpan(sizeof(uint)), _checksum);
        target.Advance(sizeof(uint));
    }

    /// <summary>
    /// Reserves space for one row of a snapshot table, and writes its length prefix. The caller fills
    /// <paramref name="body"/>, then commits the returned span, which covers both prefix and body.
    /// </summary>
    public static Span<byte> Row(IBufferWriter<byte> target, int bytes, out Span<byte> body)
    {
        if (bytes is <= 0 or > StateFormat.RowBytesMax)
        {
            throw InvalidLength(bytes);
        }

        var span = target.GetSpan(sizeof(uint) + bytes)[..(sizeof(uint) + bytes)];
        BinaryPrimitives.WriteInt32LittleEndian(span, bytes);
        body = span[sizeof(uint)..];
        return span;

        static InvalidOperationException InvalidLength(int bytes) =>
            new($"A snapshot row must have 1 to {StateFormat.RowBytesMax} bytes, but this one has {bytes}.");
    }

    public int Commit(IBufferWriter<byte> target, ReadOnlySpan<byte> span)
    {
        _checksum = StateFormat.Checksum(_checksum, span);
        target.Advance(span.Length);
        return span.Length;
    }
}
