using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// Writes to a standby. Each transaction requires the position to be unchanged, and replaces it. So a transaction can
/// be repeated safely, and has no effect if it arrives after a takeover, a promotion or a restore of the destination.
/// </summary>
internal sealed class StandbyStore(MirrorSide destination, long operationsMax)
{
    private readonly Bytes _key = destination.PositionKey;
    private (Bytes Value, long Version) _stored;

    public MirrorWriter Writer { get; } = new(operationsMax, reserved: 1);

    /// <summary>The position that was last read or written; null if the destination has none.</summary>
    public StandbyPosition? Position { get; private set; }

    private Compare[] IsUnchanged => _stored.Version == 0
        ? [Compare.Missing(_key)]
        :
        [
            new Compare.Version(_key, CompareResult.Equal, _stored.Version),
            new Compare.Value(_key, CompareResult.Equal, _stored.Value),
        ];

    public async Task LoadAsync(CancellationToken stop) => Load(await destination.GetAsync(_key, null, stop));

    /// <summary>Throws if the stored position has changed.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        if ((await destination.GetAsync(_key, null, stop)).First is not { } kv || (kv.Value, kv.Version) != _stored)
        {
            throw Conflict();
        }
    }

    /// <summary>Writes changes and a position atomically. Throws if the stored position has changed.</summary>
    public async Task WriteAsync(List<MirrorChange> changes, StandbyPosition position, CancellationToken stop)
    {
        if (!await TryWriteAsync(changes, position, stop))
        {
            throw Conflict();
        }
    }

    /// <summary>Replaces the position, even while another mirror keeps changing it.</summary>
    public async Task TakeOverAsync(Func<StandbyPosition?, StandbyPosition> update, CancellationToken stop)
    {
        var position = update(Position);
        while (!await TryWriteAsync([], position, stop))
        {
            // A busy mirror would win every race. Raising the key's version fails its next write, and it then pauses.
            var interrupt = new Txn
            {
                If = [Compare.Exists(_key)],
                Then = [new Op.Put(_key, Bytes.Empty, new PutOptions { IgnoreValue = true }), new Op.Get(_key)],
                Else = [new Op.Get(_key)],
            };
            Load((GetAnswer)(await SendAsync(interrupt, stop)).Answers[^1]);
            position = update(Position);
        }
    }

    /// <summary>Deletes the position, unless it has changed.</summary>
    public Task DeleteAsync(CancellationToken stop) =>
        SendAsync(new Txn { If = IsUnchanged, Then = [new Op.Delete(_key)] }, stop);

    /// <summary>Stops all mirrors from writing, and deletes the leased keys. It is safe to repeat.</summary>
    public async Task PromoteAsync(bool isForced, CancellationToken stop)
    {
        await LoadAsync(stop);
        await TakeOverAsync(
            position => position switch
            {
                null => throw new CommandException(
                    $"the destination is not a standby: it has no key {MirrorPair.Quote(_key)}; use the same "
                    + "destination and prefix flags as with --standby"),
                { Consistent: false, Promoted: false } when !isForced => throw new CommandException(
                    "the standby is incomplete, so keys may be missing or outdated; let the mirror finish, or add "
                    + "--force if the source is lost"),
                _ => position with { Promoted = true },
            },
            stop);
        await TryUseLeaseAsync((leases, id) => leases.RevokeAsync(id, stop), stop);
    }

    /// <summary>Renews the position's lease. Returns false if there is none, or if it has expired.</summary>
    public Task<bool> TryRenewLeaseAsync(CancellationToken stop) =>
        TryUseLeaseAsync((leases, id) => leases.RenewAsync(id, stop), stop);

    private static QuorateException Conflict() =>
        new(QuorateErrorReason.Conflict, "the destination was restored, or another process changed its position");

    private async Task<bool> TryUseLeaseAsync<T>(Func<ILeaseClient, LeaseId, Task<T>> use, CancellationToken stop)
    {
        if (Position is not { Lease: not 0 and var lease })
        {
            return false;
        }

        try
        {
            await destination.AskAsync(client => use(client.Lease, new LeaseId(lease)), stop);
            return true;
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.LeaseNotFound)
        {
            return false;
        }
    }

    private async Task<bool> TryWriteAsync(List<MirrorChange> changes, StandbyPosition position, CancellationToken stop)
    {
        var value = (position with { WriteId = Random.Shared.NextInt64() }).ToBytes();
        var lease = new LeaseId(position.Lease);
        var writes = Writer.Nest([.. changes.Select(change => change.ToOp(lease)), new Op.Put(_key, value)]);
        var response = await SendAsync(new Txn { If = IsUnchanged, Then = writes, Else = [new Op.Get(_key)] }, stop);

        // If the new value is already there, an earlier attempt with an unknown outcome was applied.
        if (response.Succeeded || (response.Answers is [GetAnswer { First: { } found }] && found.Value == value))
        {
            (Position, _stored) = (position, (value, _stored.Version + 1));
            return true;
        }

        return false;
    }

    private Task<TxnAnswer> SendAsync(Txn txn, CancellationToken stop) =>
        destination.AskAsync(client => client.Kv.TxnAsync(txn, stop), stop);

    private void Load(GetAnswer response) => (Position, _stored) =
        (StandbyPosition.Parse(response.First), response.First is { } kv ? (kv.Value, kv.Version) : default);
}
