using Quorate.Client;

namespace Samples;

/// <summary>
/// Numbers invoices without gaps across any number of processes: the lock holder takes the next number. Each write is
/// conditional on the lock, so a paused process that has lost it cannot write.
/// </summary>
public sealed class InvoiceBook(IQuorateClient client)
{
    private static readonly KeyRange All = KeyRange.Prefix("invoices/");

    /// <summary>Writes an invoice and returns its number.</summary>
    public async Task<long> AddAsync(string text, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            await using var held = await client.Lock.AcquireAsync("invoice-book", cancellationToken: cancellationToken);
            var last = await client.Kv.GetAsync(
                All, new GetOptions { Limit = 1, Order = SortOrder.Descending }, cancellationToken);
            var number = last.First is { } kv ? long.Parse(kv.Key.ToString()["invoices/".Length..]) + 1 : 1;
            var written = await client.Kv.TxnAsync(
                new Txn { If = [held.IsHeld], Then = [new Op.Put($"invoices/{number:D9}", text)] }, cancellationToken);
            if (written.Succeeded)
            {
                return number;
            }
        }
    }
}
