using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// What a command may add to each account of a <see cref="SpaceBudget"/>. All branches of a transaction count.
/// </summary>
/// <param name="budget">The accounts.</param>
/// <param name="view">Supplies the values that puts with <c>ignore_value</c> copy.</param>
/// <param name="isUserLimited">Whether the caller has a policy, so that keys without a limit count too.</param>
/// <param name="bytes">Zeroed space for two numbers per account: its storage and its memory.</param>
internal ref struct TenantCharges(SpaceBudget budget, ReadView view, bool isUserLimited, Span<long> bytes)
{
    /// <summary>Each account has a counter for storage, followed by one for memory.</summary>
    public const int CountersPerAccount = 2;

    private readonly Span<long> _bytes = bytes;

    /// <summary>The account with the largest charge; null if the command is subject to no policy.</summary>
    public int? Account { get; private set; }

    /// <summary>The charge of the first account that has too little space, if any.</summary>
    public SpaceRequest? Exceeded { get; private set; }

    /// <summary>The sum of all charges.</summary>
    public long Total { get; private set; }

    /// <summary>Whether the command copies a stored value, which writes that are in flight may enlarge.</summary>
    public bool CopiesValue { get; private set; }

    // An account is a prefix with a limit, or SpaceShares.Unlimited for everything else. Commands that are not listed
    // here, such as deletes, are free.
    public void Add(Command command)
    {
        switch (command)
        {
            case PutCommand put:
                CopiesValue |= put.IgnoreValue;
                Add(put.Key.Span, StoreCost.Of(put, view));
                break;
            case TxnCommand txn:
                Add(txn.Success);
                Add(txn.Failure);
                break;
            case CommitCommand commit:
                foreach (var put in commit.Puts)
                {
                    Add(put);
                }

                // An adjust adds to a 64-bit counter, and so writes a new version of its key.
                foreach (var adjust in commit.Adjusts)
                {
                    Add(adjust.Key.Span, Record.CostOf(adjust.Key.Length, sizeof(long)));
                }

                break;
            case LeaseGrantCommand:
                // A lease is under no prefix. Its cost counts as both storage and memory.
                Charge(SpaceShares.Unlimited, StoreCost.Of(command), StoreCost.Of(command));
                break;
        }
    }

    private static int IndexOf(int account) => CountersPerAccount * (account + 1);

    private void Add(IReadOnlyList<TxnOperation> operations)
    {
        foreach (var operation in operations.ToSpan())
        {
            if (operation is TxnOperation.Put put)
            {
                Add(put.Command);
            }
            else if (operation is TxnOperation.Txn nested)
            {
                Add(nested.Command);
            }
        }
    }

    private void Add(ReadOnlySpan<byte> key, long cost)
    {
        var keyCost = Record.CostOf(key.Length, valueLength: 0);
        Charge(budget.AccountOf(key), cost + keyCost, budget.Memory.CountsValues ? cost : keyCost);
    }

    private void Charge(int account, long stored, long inMemory)
    {
        // Neither the key nor the caller has a limit.
        if (account == SpaceShares.Unlimited && !isUserLimited)
        {
            return;
        }

        var storageAt = IndexOf(account);
        var memoryAt = storageAt + 1;
        Total += stored;
        _bytes[storageAt] += stored;
        _bytes[memoryAt] += inMemory;
        if (Account is not { } largest || _bytes[storageAt] > _bytes[IndexOf(largest)])
        {
            Account = account;
        }

        Exceeded ??= Check(budget.Storage, account, _bytes[storageAt])
            ?? Check(budget.Memory, account, _bytes[memoryAt]);
    }

    private readonly SpaceRequest? Check(SpaceShares shares, int account, long charge) =>
        charge <= shares.FreeBytesOf(account)
            ? null
            : new(account == SpaceShares.Unlimited ? null : budget.Policies.Prefixes[account], shares.Resource, charge);
}
