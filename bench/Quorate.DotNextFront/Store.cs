using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Quorate.DotNextFront;

/// <summary>
/// An in-memory store that keeps the latest put record of each key. A record holds its total length, the key length,
/// the key and the value. A snapshot is the concatenation of all records.
/// </summary>
internal sealed class Store(DirectoryInfo snapshots) : SimpleStateMachine(snapshots)
{
    private const int HeadBytes = 2 * sizeof(int);
    private const int EntriesPerSnapshot = 100_000;

    private readonly ConcurrentDictionary<string, byte[]> _puts = new();

    /// <summary>Allocates a put record. The caller writes the value into its last bytes.</summary>
    public static byte[] NewPut(string key, int valueBytes)
    {
        var put = new byte[HeadBytes + Encoding.UTF8.GetByteCount(key) + valueBytes];
        var keyBytes = Encoding.UTF8.GetBytes(key, put.AsSpan(HeadBytes));
        BinaryPrimitives.WriteInt32LittleEndian(put, put.Length);
        BinaryPrimitives.WriteInt32LittleEndian(put.AsSpan(sizeof(int)), keyBytes);
        return put;
    }

    public bool TryGet(string key, out ReadOnlyMemory<byte> value)
    {
        value = _puts.TryGetValue(key, out var put) ? put.AsMemory(HeadBytes + KeyBytes(put)) : default;
        return put is not null;
    }

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
        {
            Keep(payload.ToArray());
        }

        return new(entry.Index % EntriesPerSnapshot == 0);
    }

    protected override async ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
    {
        // Uses a single write, because apply is blocked until the snapshot is on disk.
        var all = new ArrayBufferWriter<byte>();
        foreach (var (_, put) in _puts)
        {
            all.Write<byte>(put);
        }

        await writer.WriteAsync(all.WrittenMemory, null, token);
    }

    // Keys are never deleted, so the snapshot overwrites every existing key and nothing needs to be cleared first.
    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
    {
        var all = await File.ReadAllBytesAsync(snapshotFile.FullName, token);
        for (var at = 0; at < all.Length;)
        {
            var end = at + BinaryPrimitives.ReadInt32LittleEndian(all.AsSpan(at));
            Keep(all[at..end]);
            at = end;
        }
    }

    private static int KeyBytes(byte[] put) => BinaryPrimitives.ReadInt32LittleEndian(put.AsSpan(sizeof(int)));

    private void Keep(byte[] put) => _puts[Encoding.UTF8.GetString(put, HeadBytes, KeyBytes(put))] = put;
}
