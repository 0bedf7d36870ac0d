using System.Text;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// A reference model of retention: a list of versions, and for each key the revision that it is compacted to (its
/// floor). Versions are deleted as soon as the floor passes them.
/// </summary>
internal sealed class RetentionModel
{
    public static readonly string[] Prefixes = ["", "\0", "a", "aa", "/registry/", "/registry/pods/b", "p", "\u00ff"];

    private readonly Dictionary<string, long> _policies = [];

    /// <summary>
    /// The revision up to which each key's history is compacted. Purges and policies cover whole ranges, including keys
    /// that the test never writes. As samples of those keys, the map also holds <c>key + "\0"</c> and
    /// <c>PrefixEnd(key)</c> for each key.
    /// </summary>
    public Dictionary<string, long> Floors { get; } = CommandMaker.Keys.Concat(Prefixes)
        .SelectMany(static key => new[] { key, key + "\0", Text(KeyRange.PrefixEnd(Bytes(key).Span)) })
        .Distinct().ToDictionary(static key => key, static _ => -1L);

    public List<Change> Changes { get; } = [];

    public long CompactRevision { get; private set; } = -1;

    public long LastCompaction { get; private set; } = -1;

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    /// <summary>The prefixes that have a limit.</summary>
    public HashSet<string> Limited { get; } = [];

    public void Compact(long all, long nowMs, (string Prefix, long Revision)? further = null)
    {
        LastCompaction = all;
        foreach (var key in Floors.Keys)
        {
            var account = Limited.Where(one => key.StartsWith(one, StringComparison.Ordinal)).MaxBy(one => one.Length);
            var revision = further is var (prefix, upTo) && prefix == account ? upTo : all;
            var limit = RetentionOf(key) is > 0 and var seconds
                ? Changes.FindLast(one => one.UnixMs > 0 && one.UnixMs < nowMs - (seconds * 1000))?.Revision ?? -1
                : revision;
            Floors[key] = Math.Max(Floors[key], Math.Min(limit, revision));
        }

        Drop(Math.Max(all, Floors.Values.Max()));
    }

    public void SetPolicy(string prefix, long seconds, long nowMs)
    {
        var before = RetentionOf(prefix);
        _policies[prefix] = seconds;
        if (RetentionOf(prefix) != before)
        {
            Compact(LastCompaction, nowMs);
        }
    }

    public void Purge(KeySpan span, long revision)
    {
        var keys = Floors.Keys.Where(key => span.Contains(Bytes(key).Span)).ToList();
        var floor = keys.Max(key => Floors[key]);
        var outdated = Changes.FindAll(one => keys.Contains(one.Key) && (one.IsDelete || Next(one) is not null));
        while (floor < revision && outdated.Exists(one => Survives(one, floor)))
        {
            floor++;
        }

        keys.ForEach(key => Floors[key] = floor);
        Drop(floor);
    }

    private long RetentionOf(string key) => _policies
        .Where(policy => key.StartsWith(policy.Key, StringComparison.Ordinal))
        .Select(static policy => policy.Value).DefaultIfEmpty().Max();

    private Change? Next(Change change) =>
        Changes.Find(one => one.Key == change.Key && one.Position.CompareTo(change.Position) > 0);

    private bool Survives(Change change, long floor) =>
        !(Next(change)?.Revision <= floor || (change.IsDelete && change.Revision < floor));

    private void Drop(long compact)
    {
        Changes.FindAll(one => !Survives(one, Floors[one.Key])).ForEach(one => Changes.Remove(one));
        CompactRevision = Math.Max(CompactRevision, compact);
        LastCompaction = Floors.Values.All(floor => floor == CompactRevision) ? CompactRevision : LastCompaction;
    }

    public sealed record Change(string Key, string Value, long Revision, uint Sub, bool IsDelete, long UnixMs)
    {
        public (long, uint) Position => (Revision, Sub);

        public static Change Of(KeyVersion version, long unixMs) => new(
            Text(version.Kv.Key), Text(version.Kv.Value), version.Kv.ModRevision.Value, version.SubRevision,
            version.IsDelete, unixMs);

        public static Change Of(KeptVersion kept) =>
            Of(new KeyVersion(kept.Copy(), kept.SubRevision, kept.IsDelete), kept.Stamp.UnixMs);
    }
}
