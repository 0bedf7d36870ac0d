using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl;

/// <summary>Opens and commits transactions with the retries that a command's options allow.</summary>
internal static class CallTransactions
{
    /// <summary>
    /// Opens a transaction. Each retry creates a new one, so that waiting for an election does not count toward the
    /// transaction's time limit.
    /// </summary>
    public static Task<ITransaction> OpenAsync(
        this ClientCall call, TransactionOptions options, CancellationToken cancellationToken) =>
        call.AskAsync(
            async client =>
            {
                var transaction = client.BeginTransaction(options);
                try
                {
                    await transaction.OpenAsync(cancellationToken);
                    return transaction;
                }
                catch
                {
                    await transaction.DisposeAsync();
                    throw;
                }
            },
            cancellationToken);

    /// <summary>
    /// Commits a transaction, and retries while the outcome is unknown. The commit's request id makes that safe.
    /// </summary>
    public static Task<CommitAnswer> CommitAsync(
        this ClientCall call, ITransaction transaction, CancellationToken cancellationToken) =>
        Retry.RunAsync(
            () => call.AskAsync(_ => transaction.CommitAsync(cancellationToken), cancellationToken),
            fault => fault.OutcomeIsUnknown ? call.Options.Timeout + call.Options.ElectionWait : TimeSpan.Zero,
            cancellationToken);
}
