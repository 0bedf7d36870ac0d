using Quorate.Cli.Common;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>
/// Writes changes to the destination of a mirror, in one transaction where they fit into one. A write whose outcome is
/// unknown is not repeated: it could still arrive after later ones, and undo them.
/// </summary>
/// <param name="destination">The destination cluster.</param>
/// <param name="prefixBytes">The length of the prefix to remove from each key.</param>
/// <param name="newPrefix">The prefix that replaces it.</param>
/// <param name="operationsMax">The most operations in a transaction.</param>
internal sealed class MirrorWriter(ClientCall destination, int prefixBytes, byte[] newPrefix, long operationsMax)
{
    // Keeps each transaction below the server's default request size limit of 1.5 MiB.
    private const int TxnBytesMax = 1 << 20;

    public async Task WriteAsync(IEnumerable<WatchEvent> changes, CancellationToken cancellationToken)
    {
        foreach (var txn in Pack(changes))
        {
            await destination.AskAsync(client => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken);
        }
    }

    // Keeps only the last change of each key: a revision can change a key twice, but a transaction cannot write it
    // twice.
    private IEnumerable<Txn> Pack(IEnumerable<WatchEvent> changes)
    {
        var (operations, bytes) = (new List<Op>(), 0);
        foreach (var change in changes.Reverse().DistinctBy(static change => change.Key).Reverse())
        {
            byte[] key = [.. newPrefix, .. change.Key.Span[prefixBytes..]];
            if (key.Length == 0)
            {
                destination.Context.Error.WriteLine(
                    $"warning: skipping '{TerminalText.Escape($"{change.Key}")}': the key is empty without its prefix");
                continue;
            }

            var size = key.Length + change.Value.Length;
            if (operations.Count > 0 && (operations.Count == operationsMax || bytes + size > TxnBytesMax))
            {
                yield return new Txn { Then = operations };
                (operations, bytes) = ([], 0);
            }

            operations.Add(change.Kind == WatchEventKind.Put ? new Op.Put(key, change.Value) : new Op.Delete(key));
            bytes += size;
        }

        if (operations.Count > 0)
        {
            yield return new Txn { Then = operations };
        }
    }
}
