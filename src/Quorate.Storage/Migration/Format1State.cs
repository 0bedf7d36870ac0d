using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Converts the content of a snapshot from version 1 to version 2 of docs/format/state.md, one row at a time. The
/// constants describe those two versions and must not follow later changes to the store.
/// </summary>
internal sealed class Format1State(string path, SnapshotReader source, SnapshotWriter target)
{
    private const int RowBytesMax = 16 << 20;
    private const byte MemberRow = 2;

    private byte[] _buffer = new byte[4096];
    private long _offset;
    private uint _sourceChecksum = Crc32C.Start;
    private uint _targetChecksum = Crc32C.Start;

    private static ReadOnlySpan<byte> EndOfTable => [0, 0, 0, 0];

    /// <exception cref="DamageException">The source is not a state of version 1.</exception>
    public void Convert()
    {
        Expect("QRMSTATE\u0001\0"u8);
        Write("QRMSTATE\u0002\0"u8);
        ConvertMeta();

        Copy("\u0002kv\u0001\0"u8);
        for (var row = ReadRow(); !row.IsEmpty; row = ReadRow())
        {
            WriteRow(row);
        }

        Write(EndOfTable);
        ConvertMembers();

        Copy([0]);
        Expect(Bytes(Crc32C.Finish(_sourceChecksum)));
        Require(_offset == source.ContentLength);
        Write(Bytes(Crc32C.Finish(_targetChecksum)));
    }

    private static byte[] Bytes(uint number)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, number);
        return bytes;
    }

    // Version 1 stores all metadata in one row; version 2 has one tagged row per field. The last two rows hold values
    // that were implicit in version 1: feature level 1 and a limit of 1,024 members.
    private void ConvertMeta()
    {
        Copy("\u0004meta\u0001\0"u8);
        var meta = ReadRow();
        Require(meta.Length == 40);
        WriteRow([1, 0, .. meta[..16]]);
        WriteRow([2, 0, .. meta[16..32]]);
        WriteRow([3, 0, .. meta[32..]]);
        WriteRow([4, 0, .. Bytes(1)]);
        WriteRow([5, 0, .. Bytes(1024)]);
        Copy(EndOfTable);
    }

    // Copies the members table without the removed members, which format version 1 kept. The state machine now deletes
    // them when it applies a configuration. Loading this snapshot must give the same state as replaying the log.
    private void ConvertMembers()
    {
        Copy("\u0007members\u0001\0"u8);
        for (var row = ReadRow(); !row.IsEmpty; row = ReadRow())
        {
            Require(row.Length > sizeof(ulong));
            if (row[0] != MemberRow
                || source.Metadata.Config.Contains(new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(row[1..]))))
            {
                WriteRow(row);
            }
        }

        Write(EndOfTable);
    }

    /// <summary>The next row, valid until the next read; empty at the end of a table.</summary>
    private ReadOnlySpan<byte> ReadRow()
    {
        var length = BinaryPrimitives.ReadUInt32LittleEndian(Read(sizeof(uint)));
        Require(length <= RowBytesMax);
        return Read((int)length);
    }

    private ReadOnlySpan<byte> Read(int length)
    {
        if (_buffer.Length < length)
        {
            _buffer = new byte[length];
        }

        var bytes = _buffer.AsSpan(0, length);
        Require(source.ReadAt(_offset, bytes) == length);
        _offset += length;
        _sourceChecksum = Crc32C.Append(_sourceChecksum, bytes);
        return bytes;
    }

    private void Expect(ReadOnlySpan<byte> bytes) => Require(Read(bytes.Length).SequenceEqual(bytes));

    private void Copy(ReadOnlySpan<byte> bytes)
    {
        Expect(bytes);
        Write(bytes);
    }

    private void WriteRow(ReadOnlySpan<byte> row)
    {
        Write(Bytes((uint)row.Length));
        Write(row);
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _targetChecksum = Crc32C.Append(_targetChecksum, bytes);
        target.Append(bytes);
    }

    private void Require(bool condition)
    {
        if (!condition)
        {
            throw new DamageException(path, _offset, "its content is not a state of format 1");
        }
    }
}
