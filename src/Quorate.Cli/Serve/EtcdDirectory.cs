using System.Buffers.Binary;
using Quorate.Storage;
using static Quorate.Cli.Serve.EtcdLog;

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
    // The number of the field in etcd's v2 Request.
    private const int V2Method = 2;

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
            var applied = ReadAppliedIndex(buckets["meta"]);
            var logs = ListFiles(path, walDirectory);
            var isAlone = buckets["members"].Sum(static bucket => bucket.Entries.Count()) <= 1;

            // A restore writes a Raft snapshot, and a WAL with nothing but membership changes.
            var isRestored = Directory.GetFiles(Path.Join(path, "member", "snap"), $"{1:x16}-*.snap").Length > 0
                && !logs.SelectMany(ReadProposals).Any();
            return logs.Length == 0 || !(isAlone || isRestored) ? EtcdState.Unknown
                : logs.Any(log => HasWritesAfter(log, applied)) ? EtcdState.NeedsReplay
                : EtcdState.Complete;
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            return EtcdState.Unknown;
        }
    }

    /// <summary>The index of the last entry that the database reflects, or 0.</summary>
    public static ulong ReadAppliedIndex(IEnumerable<BoltBucket> meta)
    {
        var index = meta.SelectMany(static bucket => bucket.Entries)
            .FirstOrDefault(static entry => entry.Key.Span.SequenceEqual("consistent_index"u8)).Value;
        return BinaryPrimitives.TryReadUInt64BigEndian(index.Span, out var applied) ? applied : 0;
    }

    // A new leader's empty entry and the v2 requests with which a member publishes itself do not change the store.
    private static bool HasWritesAfter(string log, ulong applied) => ReadProposals(log).Any(entry =>
        Find(entry, EntryIndex).Number > applied && Find(entry, EntryData).Bytes is { IsEmpty: false } request
        && !Find(request, V2Method).Bytes.Span.SequenceEqual("PUT"u8));
}
