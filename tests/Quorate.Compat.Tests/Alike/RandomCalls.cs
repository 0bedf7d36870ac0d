using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Generates valid and invalid requests on so few keys, leases and names that they collide.</summary>
internal sealed class RandomCalls(int seed, Seen seen)
{
    private const long TooLong = 9_000_000_001;
    private long _lastWatchId = 10_000;
    private readonly Random _random = new(seed);
    private readonly RandomTxns _txns = new(new Random(~seed), seen);

    public IMessage Next() => _random.Next(100) switch
    {
        < 12 => _txns.Put(),
        < 24 => Range(),
        < 29 => _txns.Delete(),
        < 54 => _txns.Txn(),

        // Do not compact while a lock or election call is waiting, because it may still need that history.
        < 65 => seen.SomebodyWaits ? Leave() : Compact(),
        < 70 => new LeaseGrantRequest { ID = LeaseId(), TTL = Chance(12) ? TooLong : 3600 },
        < 74 => new LeaseRevokeRequest { ID = LeaseId() },
        < 77 => new LeaseKeepAliveRequest { ID = LeaseId() },
        < 80 => new LeaseTimeToLiveRequest { ID = LeaseId(), Keys = Chance(2) },
        < 82 => new LeaseLeasesRequest(),
        < 84 => new HashKVRequest { Revision = _txns.Near() },
        < 91 => new WatchRequest { CreateRequest = Watch() },
        < 93 => new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = WatchId() } },
        < 94 => new WatchRequest { ProgressRequest = new WatchProgressRequest() },
        < 96 => new LockRequest { Name = Name(), Lease = HolderLease() },
        < 97 => new CampaignRequest { Name = Name(), Lease = HolderLease(), Value = _txns.Value() },
        < 98 => new LeaderRequest { Name = Name() },
        < 99 => new ProclaimRequest { Leader = Leader(), Value = _txns.Value() },
        _ => Leave(),
    };

    private bool Chance(int oneIn) => _random.Next(oneIn) == 0;

    private long LeaseId() => _random.Next(1, 6);

    private long HolderLease() => _random.Next(1, 4);

    // Occasionally uses an invalid sort order. Ranges in transactions never do, because etcd 3.4 does not reject the
    // order there and would run the other operations.
    private RangeRequest Range()
    {
        var range = _txns.Range();
        range.SortOrder = Chance(50) ? (RangeRequest.Types.SortOrder)9 : range.SortOrder;
        return range;
    }

    private ByteString Name() => ByteString.CopyFromUtf8(Chance(2) ? "lock" : "seat");

    private LeaderKey? Leader() => Chance(6) ? null : seen.Leaders.LastOrDefault();

    private IMessage Leave() => Chance(3) && seen.Leaders.Count > 0
        ? new ResignRequest { Leader = Leader() }
        : new UnlockRequest { Key = Holders.KeyOf(Name(), HolderLease()) };

    // Most compactions leave some history to read. Some name a revision that is compacted or in the future.
    private CompactionRequest Compact() => new()
    {
        Revision = Chance(6) ? seen.Revision + _random.Next(-1, 3) : seen.Compacted + _random.Next(-1, 12),
        Physical = Chance(2),
    };

    private WatchCreateRequest Watch()
    {
        var request = new WatchCreateRequest
        {
            Key = Chance(20) ? ByteString.Empty : _txns.Key(),
            RangeEnd = _txns.End(),
            StartRevision = StartRevision(),
            PrevKv = Chance(2),
            ProgressNotify = Chance(4),
            Fragment = Chance(4),
            WatchId = Chance(4) ? WatchId() : 0,
        };
        if (Chance(3))
        {
            request.Filters.Add((WatchCreateRequest.Types.FilterType)_random.Next(2));
        }

        return request;
    }

    // Picks the id of an active watcher or a new id. Old ids are avoided, because etcd still treats an id as in use
    // after a compaction has cancelled its watcher.
    private long WatchId() => Chance(3) || seen.Watchers.Count == 0
        ? ++_lastWatchId
        : seen.Watchers[_random.Next(seen.Watchers.Count)];

    private long StartRevision() => _random.Next(10) switch
    {
        < 4 => 0,
        < 8 => _random.NextInt64(seen.Compacted + 1, seen.Revision + 2),
        < 9 => seen.Compacted - _random.Next(1, 4),
        _ => seen.Revision + _random.Next(1, 9),
    };
}
