using Google.Protobuf;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>Reads the entries of etcd's WAL files, and the fields of its protobuf messages.</summary>
internal static class EtcdLog
{
    // Field numbers and values in etcd's raftpb.Entry and walpb.Record.
    public const int EntryIndex = 3, EntryData = 4;
    private const int TypeField = 1, RecordData = 3, MetadataRecord = 1, EntryRecord = 2;

    private const int RecordBytesMax = 256 << 20;

    /// <summary>The WAL files of a data directory, oldest first.</summary>
    public static string[] ListFiles(string path, string? walFolder) =>
        [.. Directory.GetFiles(walFolder ?? Path.Join(path, "member", "wal"), "*.wal").Order(StringComparer.Ordinal)];

    public static bool IsUnreadable(Exception error) =>
        error is IOException or StorageException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>The entries other than membership changes.</summary>
    public static IEnumerable<ByteString> ReadProposals(string log) => ReadEntries(log, type: 0);

    public static IEnumerable<ByteString> ReadMembershipChanges(string log) => ReadEntries(log, type: 1);

    /// <summary>The id of the member that wrote a file, or 0.</summary>
    public static ulong ReadOwner(string log) =>
        ReadRecords(log, MetadataRecord).Select(static metadata => Find(metadata, 1).Number).FirstOrDefault();

    /// <summary>The first value of a field, or its default.</summary>
    public static (ulong Number, ByteString Bytes) Find(ByteString message, int field) =>
        FindAll(message, field).FirstOrDefault((0UL, ByteString.Empty));

    private static IEnumerable<(ulong Number, ByteString Bytes)> FindAll(ByteString message, int field)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is > 0 and var tag)
        {
            if (WireFormat.GetTagFieldNumber(tag) != field)
            {
                input.SkipLastField();
                continue;
            }

            yield return WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint
                ? (input.ReadUInt64(), ByteString.Empty)
                : (0, input.ReadBytes());
        }
    }

    private static IEnumerable<ByteString> ReadEntries(string log, ulong type) =>
        ReadRecords(log, EntryRecord).Where(entry => Find(entry, TypeField).Number == type);

    // A frame starts with 7 bytes for its length, and one whose low bits give its padding. Zeros end the file.
    private static IEnumerable<ByteString> ReadRecords(string log, ulong type)
    {
        using var reader = new BinaryReader(File.OpenRead(log));
        for (var end = reader.BaseStream.Length;
            reader.BaseStream.Position < end && reader.ReadUInt64() is > 0 and var head;)
        {
            var length = head << 8 >> 8;
            var bytes = length <= RecordBytesMax
                ? new byte[length]
                : throw new InvalidDataException($"{log} is damaged");
            reader.BaseStream.ReadExactly(bytes);
            reader.BaseStream.Position += (long)(head >> 56) & 7;
            var record = UnsafeByteOperations.UnsafeWrap(bytes);
            if (Find(record, TypeField).Number == type)
            {
                yield return Find(record, RecordData).Bytes;
            }
        }
    }
}
