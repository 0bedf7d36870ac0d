using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Draws valid but odd requests: keys at both ends of the key space, empty values, inverted ranges and extreme numbers.
/// The model predicts their results like any others. Each command contains its operation's id, which makes it unique.
/// </summary>
internal sealed class OddOperations(FaultTable table)
{
    private const int LeasesKept = 3;

    // The key for range reservations. It sorts after every key that is written or deleted, so reserving it blocks no
    // other client.
    private const string Reserved = "\xff\xff\xff";

    private static readonly string[] Keys =
        ["\0", "\0\0", "\x01", "k", "k0000\0", "k\xff", "k\xc3(", "\xff", "\xff\xff", new('k', 3000)];

    private static readonly long[] Numbers = [0, 1, -1, int.MaxValue, uint.MaxValue, long.MaxValue, long.MinValue];
    private long[] _leases = [];

    public Operation Draw(SimRandom random, int id, int client, int node, long now)
    {
        table.Count(FaultKind.OddRequest);
        var far = random.Chance(0.5) ? long.MaxValue - id : long.MinValue + id;
        var key = random.Pick(Keys);
        switch (_leases.Length == 0 ? 0 : random.Below(20))
        {
            case 0:
                _leases = [far, .. _leases.Take(LeasesKept - 1)];
                return New(OperationKind.LeaseGrant) with { Lease = far, TimeToLive = random.Pick([1, 10, 20]) };
            case 1:
                return New(OperationKind.LeaseRevoke) with { Lease = far };
            case 2:
                return New(OperationKind.Compact) with { AtRevision = far };
            case < 9:
                // Sometimes write the empty key. No API accepts it, but logs from an earlier version may contain it.
                return New(OperationKind.MultiPut) with
                {
                    Writes = [new Pair(random.Chance(0.2) ? "" : key, ""), new Pair("odd", $"v{id}")],
                    Lease = random.Pick([0, far, _leases[0], random.Pick(_leases)]),
                };
            case < 11:
                return New(OperationKind.Delete) with { Low = key, High = $"{random.Pick(Keys)}\0{id}" };
            case < 13:
                var target = random.Pick(
                    [CompareTarget.Version, CompareTarget.CreateRevision, CompareTarget.ModRevision]);
                var relation = random.Pick(Enum.GetValues<CompareRelation>());
                return New(OperationKind.Txn) with
                {
                    Guards = [new Guard(key, target, relation, random.Pick(Numbers), "")],
                    Writes = [new Pair(key, $"v{id}")],
                    Otherwise = [new Pair(key, "")],
                    Low = key,
                    High = $"{key}\0",
                    AtRevision = random.Chance(0.2) ? long.MaxValue : 0,
                };
            case < 16:
                return New(OperationKind.Read) with { Low = key, High = $"{random.Pick(Keys)}\0" };
            default:
                return New(OperationKind.Keyless) with { Command = DrawKeyless(random, id, key) };
        }

        Operation New(OperationKind kind) =>
            new() { Id = id, Client = client, Node = node, Kind = kind, InvokedUs = now };
    }

    // Picks a command that affects request ids, compaction pins, range reservations or alarms, but no key or lease.
    private static byte[] DrawKeyless(SimRandom random, int id, string key)
    {
        var (label, unique) = ($"{id} \u202e🌳", ulong.MaxValue - (ulong)id);
        var (transaction, revision) = ((ulong)random.Pick(Numbers) | 1, new Revision(random.Pick(Numbers)));
        var span = new KeySpan(OperationBook.Bytes(Reserved + key), random.Pick([default, KeyRange.FromKey]));
        var head = new CommandHead(Session: transaction, Request: (ulong)random.Below(20));
        return random.Below(8) switch
        {
            0 => CommandCodec.ToBytes(new ReleaseCommand(transaction, GrantedAt: unique)),
            1 => CommandCodec.ToBytes(new ForgetCommand(unique)),
            2 => CommandCodec.ToBytes(new AlarmCommand(new Alarm(unique, AlarmKind.NoSpace), IsRaised: false)),
            3 => CommandCodec.ToBytes(new ClaimCommand(transaction, new Revision(long.MaxValue), 1, label, [])),
            4 or 5 => CommandCodec.ToBytes(
                new ClaimCommand(transaction, Revision.None, TransactionLimits.ReservationMsMax, label, [span])),
            _ => CommandCodec.ToBytes(
                new CommitCommand { Base = revision, FirstTriedAfter = revision, Label = label, Reads = [span] }, head),
        };
    }
}
