using System.Text;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Generates client operations. Every command has unique bytes, so a log entry identifies its request.
/// </summary>
internal sealed class OperationBook(SeedPlan plan, FaultTable table)
{
    private readonly Dictionary<string, Operation> _byCommand = new(StringComparer.Ordinal);
    private static readonly CompareRelation[] GuardRelations = Enum.GetValues<CompareRelation>();
    private static readonly CompareTarget[] GuardTargets =
    [
        CompareTarget.Version, CompareTarget.CreateRevision, CompareTarget.ModRevision, CompareTarget.Value,
    ];

    private readonly LeaseBook _leases = new(plan, table);
    private readonly OddOperations _odd = new(table);
    private int _last;
    private int _lastUnsigned;
    private long _compactAsked = 1;

    /// <summary>
    /// Finds the client operation that was encoded as this command. Lease renewals and commands that a member proposes
    /// itself cannot be traced to a client, so a new operation is created for them. Returns null for commands that are
    /// not modeled.
    /// </summary>
    public Operation? Find(ReadOnlyMemory<byte> command) =>
        _byCommand.GetValueOrDefault(Encoding.Latin1.GetString(command.Span)) ?? ReadUnsigned(command);

    public Operation Draw(SimRandom client, int clientNumber, int node, long now, long revision)
    {
        if (plan.Has(FaultKind.MachineUpgraded) && client.Chance(0.15))
        {
            return DrawAdd(clientNumber, node, now);
        }

        var id = ++_last;
        if (plan.Has(FaultKind.OddRequest) && client.Chance(0.25))
        {
            return _odd.Draw(client, id, clientNumber, node, now);
        }

        if (_leases.IsNext(client))
        {
            return _leases.Draw(client, id, clientNumber, node, now);
        }

        // Generate extra transactions when values are being damaged. A transaction that compares a damaged value forces
        // the apply loop to wait until the value is repaired.
        if (plan.Has(FaultKind.SeveralDamaged) && client.Chance(0.3))
        {
            return Txn(client, id, clientNumber, node, now, revision);
        }

        switch (client.Below(20))
        {
            case < 8:
                return Put(client, id, clientNumber, node, now, OperationKind.Put, 1);
            case < 9:
                return Put(client, id, clientNumber, node, now, OperationKind.MultiPut, client.Between(2, 5));
            case < 10:
                return Txn(client, id, clientNumber, node, now, revision);
            case < 12:
                return Delete(client, id, clientNumber, node, now);
            case 12 when plan.Has(FaultKind.Compaction) && !plan.Has(FaultKind.OwnCompaction)
                && revision > _compactAsked + 1:
                return Compact(client, id, clientNumber, node, now, revision);
            case < 15:
                return Read(client, id, clientNumber, node, now, OperationKind.StaleRead, 0);
            case 15 when revision > 1:
                return Read(client, id, clientNumber, node, now, OperationKind.Read, client.Between(1, revision));
            default:
                return Read(client, id, clientNumber, node, now, OperationKind.Read, 0);
        }
    }

    /// <summary>Generates a put, for the check that the cluster still makes progress.</summary>
    public Operation DrawPut(SimRandom client, int clientNumber, int node, long now) =>
        Put(client, ++_last, clientNumber, node, now, OperationKind.Put, 1);

    /// <summary>
    /// Generates a test-only command that adds the operation's ID to a replicated counter. The command needs the next
    /// feature level, so it exercises upgrades.
    /// </summary>
    public Operation DrawAdd(int clientNumber, int node, long now) => new()
    {
        Id = ++_last,
        Client = clientNumber,
        Node = node,
        Kind = OperationKind.Add,
        InvokedUs = now,
    };

    /// <summary>Generates a read of all keys, for the check that the cluster still makes progress.</summary>
    public Operation DrawReadOfAll(int clientNumber, int node, long now) => new()
    {
        Id = ++_last,
        Client = clientNumber,
        Node = node,
        Kind = OperationKind.Read,
        InvokedUs = now,
        Low = "k",
        High = "l",
    };

    /// <summary>Generates a lease grant, for the check that the cluster still makes progress.</summary>
    public Operation DrawGrant(int clientNumber, int node, long now, int seconds) => new()
    {
        Id = ++_last,
        Client = clientNumber,
        Node = node,
        Kind = OperationKind.LeaseGrant,
        InvokedUs = now,
        Lease = _last,
        TimeToLive = seconds,
    };

    /// <summary>Generates a lease renewal, for the check that the cluster still makes progress.</summary>
    public Operation DrawRenewal(int clientNumber, int node, long now, long lease) => new()
    {
        Id = ++_last,
        Client = clientNumber,
        Node = node,
        Kind = OperationKind.LeaseRenew,
        InvokedUs = now,
        Lease = lease,
    };

    /// <summary>Encodes a write operation as a command.</summary>
    public byte[] Encode(Operation operation)
    {
        var bytes = operation.Kind == OperationKind.Add
            ? NextLevelTable.Add((ulong)operation.Id)
            : operation.Command ?? CommandCodec.ToBytes(ToCommand(operation));
        if (operation.Kind != OperationKind.LeaseRenew)
        {
            _byCommand.Add(Encoding.Latin1.GetString(bytes), operation);
        }

        return bytes;
    }

    public static RangeQuery QueryOf(Operation read) =>
        new(Bytes(read.Low), Bytes(read.High)) { Revision = read.AtRevision };

    /// <summary>Runs a read on a view and records the result.</summary>
    public static void Answer(Operation read, ReadView view) =>
        Answer(read, view.Revision.Value, view.Range(QueryOf(read)));

    public static void Answer(Operation read, long revision, RangeResult result)
    {
        read.Revision = revision;
        read.ReadError = result.Error;
        read.Seen = result.Kvs.Select(PairOf).ToArray();
    }

    /// <summary>Records the result of a write.</summary>
    public void Written(Operation write, in ApplyResult result)
    {
        write.Revision = result.Revision.Value;
        write.Deleted = result.Deleted;
        write.IsRejected = result.Error != default && write.Kind != OperationKind.Keyless;
        if (write is { Kind: OperationKind.Txn, IsRejected: true })
        {
            table.Count(FaultKind.CompactedReadInTxn);
        }
        else if (write.Kind == OperationKind.Txn && result.Txn is { } txn)
        {
            write.Succeeded = txn.Succeeded;
            write.Seen = txn.Responses[0] is RangeOperationResult read ? [.. read.Range.Kvs.Select(PairOf)] : [];
        }
    }

    /// <summary>Converts a key-value pair from the real store to the reference model's <c>Pair</c>.</summary>
    public static Pair PairOf(KeyValue kv) => new(
        Text(kv.Key), Text(kv.Value), kv.CreateRevision.Value, kv.ModRevision.Value, kv.Version)
    { Lease = kv.Lease };

    private static Command ToCommand(Operation operation)
    {
        switch (operation.Kind)
        {
            case OperationKind.Put:
                return ToPut(operation.Writes[0], operation.Lease);
            case OperationKind.MultiPut:
                return new TxnCommand([], ToPuts(operation.Writes, operation.Lease), []);
            case OperationKind.Txn:
                TxnOperation[] reads = operation.AtRevision > 0 ? [new TxnOperation.Range(QueryOf(operation))] : [];
                return new TxnCommand(
                    [.. operation.Guards.Select(ToCompare)], [.. reads, .. ToPuts(operation.Writes)],
                    [.. reads, .. ToPuts(operation.Otherwise)]);
            case OperationKind.Delete:
                return new DeleteRangeCommand(Bytes(operation.Low), Bytes(operation.High));
            case OperationKind.Compact:
                return new CompactCommand(operation.AtRevision);
            case OperationKind.LeaseGrant:
                return new LeaseGrantCommand(operation.Lease, operation.TimeToLive);
            case OperationKind.LeaseRenew:
                return new LeaseRenewCommand(operation.Lease);
            case OperationKind.LeaseRevoke:
                return new LeaseRevokeCommand(operation.Lease);
            default:
                throw new SimulatorException($"{operation.Kind} is no write");
        }
    }

    private static TxnOperation[] ToPuts(IReadOnlyList<Pair> writes, long lease = 0) =>
        [.. writes.Select(write => new TxnOperation.Put(ToPut(write, lease)))];

    private static TxnCompare ToCompare(Guard guard) => new(
        Bytes(guard.Key), RangeEnd: default, guard.Target, guard.Relation, guard.Number, Bytes(guard.Value));

    private static PutCommand ToPut(Pair write, long lease) => new(Bytes(write.Key), Bytes(write.Value), lease);

    /// <summary>A key or a value as bytes.</summary>
    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private Operation? ReadUnsigned(ReadOnlyMemory<byte> bytes)
    {
        _ = CommandCodec.TryRead(bytes, out var command, out _);
        return command switch
        {
            LeaseRenewCommand renew => Unsigned(OperationKind.LeaseRenew, renew.Id),
            LeaseRenewBatchCommand batch => Unsigned(OperationKind.LeaseRenew) with { Batch = batch },
            LeaseGrantCommand(var id, var ttl) => Unsigned(OperationKind.LeaseGrant, id) with { TimeToLive = ttl },
            LeaseRevokeCommand revoke => Unsigned(OperationKind.LeaseRevoke, revoke.Id, revoke.RenewedAt),
            CompactCommand { Revision: { } revision } => OwnCompaction(revision),
            _ => null,
        };
    }

    private Operation OwnCompaction(long revision)
    {
        table.Count(FaultKind.OwnCompaction);
        return Unsigned(OperationKind.Compact, atRevision: revision);
    }

    private Operation Unsigned(OperationKind kind, long lease = 0, ulong renewedAt = 0, long atRevision = 0) => new()
    {
        Id = --_lastUnsigned,
        Client = -1,
        Node = -1,
        Kind = kind,
        InvokedUs = 0,
        Lease = lease,
        RenewedAt = renewedAt,
        AtRevision = atRevision,
    };

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    private Operation Put(
        SimRandom client, int id, int clientNumber, int node, long now, OperationKind kind, int count)
    {
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < count; i++)
        {
            keys.Add(DrawKey(client));
        }

        var filling = new string('x', client.Chance(0.05) ? client.Below(2000) : client.Below(40));
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = kind,
            InvokedUs = now,
            Lease = _leases.DrawForKey(client),
            Writes = keys.Select(key => new Pair(key, $"v{id}{filling}")).ToArray(),
        };
    }

    private Operation Txn(SimRandom client, int id, int clientNumber, int node, long now, long revision)
    {
        var guards = new Guard[client.Between(1, 3)];
        for (var i = 0; i < guards.Length; i++)
        {
            var target = plan.Has(FaultKind.SeveralDamaged) ? CompareTarget.Value : client.Pick(GuardTargets);
            var number = target switch
            {
                CompareTarget.Value => 0,
                CompareTarget.Version => client.Below(4),
                _ => client.Between(0, revision),
            };
            var value = target == CompareTarget.Value ? $"v{client.Between(1, id)}" : "";
            guards[i] = new Guard(DrawKey(client), target, client.Pick(GuardRelations), number, value);
        }

        // Sometimes read at a past revision, to test that all nodes agree on whether it has been compacted.
        var atRevision = plan.Has(FaultKind.CompactedReadInTxn) && client.Chance(0.5) ? client.Between(1, revision) : 0;
        var read = DrawKey(client);
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = OperationKind.Txn,
            InvokedUs = now,
            Low = read,
            High = read + "\0",
            AtRevision = atRevision,
            Guards = guards,
            Writes = [new Pair(DrawKey(client), $"v{id}")],
            Otherwise = [new Pair(DrawKey(client), $"w{id}")],
        };
    }

    // Generates a range delete. Its range end has the operation's ID as a suffix, so that the log entry can be traced
    // back to this operation. The suffix does not change which keys are deleted.
    private Operation Delete(SimRandom client, int id, int clientNumber, int node, long now)
    {
        var low = DrawKey(client);
        var high = client.Chance(0.3) ? DrawKey(client) : low;
        (low, high) = string.CompareOrdinal(low, high) <= 0 ? (low, high) : (high, low);
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = OperationKind.Delete,
            InvokedUs = now,
            Low = low,
            High = $"{high}\0{id}",
        };
    }

    private Operation Compact(SimRandom client, int id, int clientNumber, int node, long now, long revision)
    {
        table.Count(FaultKind.Compaction);
        _compactAsked = client.Between(_compactAsked + 1, revision);
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = OperationKind.Compact,
            InvokedUs = now,
            AtRevision = _compactAsked,
        };
    }

    private Operation Read(
        SimRandom client, int id, int clientNumber, int node, long now, OperationKind kind, long atRevision)
    {
        var low = DrawKey(client);
        var high = client.Chance(0.3) ? DrawKey(client) : low;
        (low, high) = string.CompareOrdinal(low, high) <= 0 ? (low, high) : (high, low);
        return new Operation
        {
            Id = id,
            Client = clientNumber,
            Node = node,
            Kind = kind,
            InvokedUs = now,
            Low = low,
            High = high + "\0",
            AtRevision = atRevision,
        };
    }

    private string DrawKey(SimRandom client)
    {
        if (plan.Has(FaultKind.HotKeys) && client.Chance(0.5))
        {
            table.Count(FaultKind.HotKeys);
            return "k0000";
        }

        return $"k{client.Below(plan.Keys):D4}";
    }
}
