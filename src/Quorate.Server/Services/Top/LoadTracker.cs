using System.Net;

namespace Quorate.Server.Services;

/// <summary>
/// Tracks this member's busiest users, addresses and prefixes in a sliding window. Each processor records in its own
/// shard of about 400 KiB, so a request allocates nothing and rarely waits for a lock.
/// </summary>
internal sealed class LoadTracker(TimeProvider time)
{
    public const int WindowSeconds = 10;

    private const int SliceSeconds = 2, WholeSlices = WindowSeconds / SliceSeconds, ShardsMax = 16;

    private readonly Shard?[] _shards = new Shard?[Math.Min(Environment.ProcessorCount, ShardsMax)];
    private readonly long _sliceLength = SliceSeconds * time.TimestampFrequency;

    public void Record(Caller caller, in Cost load) => Record(caller, load, time.GetTimestamp());

    /// <summary>Records a load at a timestamp that the caller has just read.</summary>
    public void Record(Caller caller, in Cost load, long now)
    {
        var prefix = caller.Usage.Prefix;
        ref var own = ref _shards[Thread.GetCurrentProcessorId() % _shards.Length];
        var shard = own ?? LazyInitializer.EnsureInitialized(ref own, static () => new Shard());
        lock (shard.Gate)
        {
            var slice = shard.Open(now / _sliceLength);
            slice.Addresses.Add(new Source(caller.Credentials.Address), load);
            if (caller.User is { } user)
            {
                slice.Users.Add(user, load);
            }

            if (!prefix.IsEmpty)
            {
                slice.Prefixes.Add(prefix, load);
            }

            // Count the parent prefix too, or a load spread over /users/1/, /users/2/ and so on would not show.
            if (caller.Usage.ParentLength > 0)
            {
                slice.Prefixes.Add(prefix.Truncate(caller.Usage.ParentLength), load);
            }
        }
    }

    /// <summary>The load of the last <see cref="WindowSeconds"/>.</summary>
    public List<LoadRow> Read()
    {
        var (current, passed) = Math.DivRem(time.GetTimestamp(), _sliceLength);
        List<LoadRow> rows = [];
        foreach (var shard in _shards.OfType<Shard>())
        {
            foreach (var slice in shard.Slices)
            {
                Copy(shard, slice, LoadGroup.Users, slice.Users);
                Copy(shard, slice, LoadGroup.Addresses, slice.Addresses);
                Copy(shard, slice, LoadGroup.Prefixes, slice.Prefixes);
            }
        }

        return rows;

        void Copy<TKey>(Shard shard, Slice slice, LoadGroup group, HeavyHitters<TKey> table)
            where TKey : IEquatable<TKey>
        {
            (TKey Key, Cost Load)[] entries;
            long age;
            lock (shard.Gate)
            {
                age = current - slice.Number;
                entries = age <= WholeSlices ? [.. table.Entries] : [];
            }

            // The oldest time slice is only partly inside the sliding window, so scale its load to that part.
            var share = age == WholeSlices ? 1 - ((double)passed / _sliceLength) : 1;
            rows.AddRange(entries.Select(entry => new LoadRow(group, $"{entry.Key}", entry.Load.Scale(share))));
        }
    }

    private readonly record struct Source(IPAddress? Address)
    {
        public override string ToString() => new Credentials(Address).ToString();
    }

    private sealed class Shard
    {
        public Lock Gate { get; } = new();

        public Slice[] Slices { get; } = [.. Enumerable.Range(0, WholeSlices + 1).Select(static _ => new Slice())];

        public Slice Open(long number)
        {
            var slice = Slices[number % Slices.Length];
            if (slice.Number != number)
            {
                slice.Number = number;
                slice.Users.Clear();
                slice.Addresses.Clear();
                slice.Prefixes.Clear();
            }

            return slice;
        }
    }

    private sealed class Slice
    {
        public long Number { get; set; }

        public HeavyHitters<string> Users { get; } = new();

        public HeavyHitters<Source> Addresses { get; } = new();

        public HeavyHitters<KeyPrefix> Prefixes { get; } = new();
    }
}
