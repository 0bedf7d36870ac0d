using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Reads a transaction in etcdctl's format: comparisons, success requests and failure requests, one per line. Each part
/// ends with an empty line or the end of the input.
/// </summary>
/// <param name="input">The lines.</param>
/// <param name="context">Receives prompts and errors.</param>
/// <param name="asks">Whether to prompt for each part.</param>
internal sealed class TxnReader(LineReader input, CliContext context, bool asks)
{
    // How long to wait for unexpected lines after the transaction. Waiting for the end of input could hang, because the
    // calling program may keep the pipe open until it gets the result.
    private static readonly TimeSpan SurplusWait = TimeSpan.FromSeconds(1);

    /// <exception cref="CommandException">The input is empty, or is not a transaction.</exception>
    public async Task<Txn> ReadAsync(CancellationToken cancellationToken)
    {
        var request = new RequestLine();
        var txn = new Txn
        {
            If = await ReadPartAsync("compares:", CompareLine.Read, cancellationToken),
            Then = await ReadPartAsync("success requests (get, put, del):", request.Read, cancellationToken),
            Else = await ReadPartAsync("failure requests (get, put, del):", request.Read, cancellationToken),
        };
        if (!context.IsInteractive)
        {
            await RejectSurplusAsync(cancellationToken);
        }

        return input.LineNumber > 0
            ? txn
            : throw CommandException.Usage("standard input is empty; expected a transaction");
    }

    // Rejects input after the transaction's last part, the failure requests. A stray blank line ends a part early and
    // shifts requests into the next part. Leftover input is the only sign of that mistake.
    private async Task RejectSurplusAsync(CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        wait.CancelAfter(SurplusWait);
        try
        {
            while (await input.ReadLineAsync(wait.Token) is { } line)
            {
                if (!string.IsNullOrWhiteSpace(line))
                {
                    throw CommandException.Usage(
                        $"line {input.LineNumber}: a transaction has only three parts (compares, success requests, "
                        + "failure requests), and each blank line ends one; remove the extra blank lines");
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // No extra line arrived before the timeout, so the transaction is accepted.
        }
    }

    private async Task<IReadOnlyList<T>> ReadPartAsync<T>(
        string prompt, Func<string, T> read, CancellationToken cancellationToken)
    {
        if (asks)
        {
            context.Out.WriteLine(prompt);
        }

        var part = new List<T>();
        while (await input.ReadLineAsync(cancellationToken) is { } line)
        {
            if (string.IsNullOrWhiteSpace(line))
            {
                break;
            }

            try
            {
                part.Add(read(line.Trim()));
            }
            catch (CommandException e) when (context.IsInteractive)
            {
                // An interactive user can retype the line.
                CommandError.Of(e).Print(context);
            }
            catch (CommandException e)
            {
                throw CommandException.Usage($"line {input.LineNumber}: {LogText.OneLine(e.Message)}");
            }
        }

        return part;
    }
}
