using System.Buffers.Binary;
using Google.Protobuf;
using Quorate.Storage;

namespace Quorate.Cli.Serve;

/// <summary>Whether the database file in an etcd data directory has every acknowledged write.</summary>
internal enum EtcdState
{
    /// <summary>etcd is running, has other members that may be ahead, or its files cannot be read.</summary>
    Unknown,

    /// <summary>The only member has stopped, and its WAL may have writes that the database lacks.</summary>
    NeedsReplay,

    /// <summary>The only member has stopped with everything applied, or the directory was just restored.</summary>
    Complete,
}

/// <summary>Recognizes and inspects an etcd data directory, without changing it.</summary>
internal static class EtcdDirectory
{
    private const int RecordBytesMax = 256 << 20;

    // Field numbers and values in etcd's walpb.Record, raftpb.Entry and v2 Request.
    private const int TypeField = 1, RecordData = 3, EntryRecord = 2, EntryIndex = 3, EntryData = 4, V2Method = 2;

    public static bool IsAt(string path) =>
        File.Exists(DatabaseIn(path))
        || (Directory.Exists(Path.Join(path, "member", "wal")) && !DirectoryChecks.IsInitialized(path));

    public static string DatabaseIn(string path) => Path.Join(path, "member", "snap", "db");

    public static EtcdState Inspect(string path, string? walDirectory)
    {
        try
        {
            // A running etcd holds an exclusive lock on the database, which makes this fail.
            using var unlocked = File.OpenRead(DatabaseIn(path));
            using var file = new RealFileSystem().Open(DatabaseIn(path), writable: false);
            var buckets = new BoltReader(file).Buckets.ToLookup(static bucket => bucket.Name);
            var index = buckets["meta"].SelectMany(static bucket => bucket.Entries)
                .FirstOrDefault(static entry => entry.Key.Span.SequenceEqual("consistent_index"u8)).Value;
            _ = BinaryPrimitives.TryReadUInt64BigEndian(index.Span, out var applied);
            var logs = Directory.GetFiles(walDirectory ?? Path.Join(path, "member", "wal"), "*.wal");
            var isAlone = buckets["members"].Sum(static bucket => bucket.Entries.Count()) <= 1;

            // A restore writes a Raft snapshot, and a WAL with nothing but membership changes.
            var isRestored = Directory.GetFiles(Path.Join(path, "member", "snap"), $"{1:x16}-*.snap").Length > 0
                && !logs.SelectMany(ReadProposals).Any();
            return logs.Length == 0 || !(isAlone || isRestored) ? EtcdState.Unknown
                : logs.Any(log => HasWritesAfter(log, applied)) ? EtcdState.NeedsReplay
                : EtcdState.Complete;
        }
        catch (Exception e)
            when (e is IOException or StorageException or InvalidDataException or UnauthorizedAccessException)
        {
            return EtcdState.Unknown;
        }
    }

    // A new leader's empty entry and the v2 requests with which a member publishes itself do not change the store.
    private static bool HasWritesAfter(string log, ulong applied) => ReadProposals(log).Any(entry =>
        Find(entry, EntryIndex).Number > applied && Find(entry, EntryData).Bytes is { IsEmpty: false } request
        && !Find(request, V2Method).Bytes.Span.SequenceEqual("PUT"u8));

    // Returns the entries other than membership changes. A frame starts with 7 bytes for its length, and one whose low
    // bits give its padding. The rest of the file is zero.
    private static IEnumerable<ByteString> ReadProposals(string log)
    {
        using var reader = new BinaryReader(File.OpenRead(log));
        for (var end = reader.BaseStream.Length;
            reader.BaseStream.Position < end && reader.ReadUInt64() is > 0 and var head;)
        {
            var length = head << 8 >> 8;
            var bytes = length <= RecordBytesMax ? new byte[length] : throw new InvalidDataException();
            reader.BaseStream.ReadExactly(bytes);
            reader.BaseStream.Position += (long)(head >> 56) & 7;
            var record = UnsafeByteOperations.UnsafeWrap(bytes);
            if (Find(record, TypeField).Number == EntryRecord && Find(record, RecordData).Bytes is var entry
                && Find(entry, TypeField).Number == 0)
            {
                yield return entry;
            }
        }
    }

    private static (ulong Number, ByteString Bytes) Find(ByteString message, int field)
    {
        using var input = message.CreateCodedInput();
        for (; input.ReadTag() is > 0 and var tag; input.SkipLastField())
        {
            if (WireFormat.GetTagFieldNumber(tag) == field)
            {
                return WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint
                    ? (input.ReadUInt64(), ByteString.Empty)
                    : (0, input.ReadBytes());
            }
        }

        return (0, ByteString.Empty);
    }
}
