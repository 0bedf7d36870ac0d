using System.Text;
using Quorate.Cli.Common;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>Prints raw keys and values for scripts, like <c>etcdctl -w simple</c>.</summary>
/// <param name="output">A byte stream, since values need not be text.</param>
/// <param name="parts">What is printed of each key.</param>
/// <param name="isHex">Whether keys and values are written in hexadecimal: <c>\x61\x62</c>.</param>
internal class LinePrinter(Stream output, KeyParts parts = KeyParts.All, bool isHex = false) : ResponsePrinter
{
    /// <summary>Whether the output is a terminal, where control characters are escaped except with --raw.</summary>
    public bool IsTerminal { get; init; }

    /// <inheritdoc/>
    public override void BeginKeys(AnswerHeader header)
    {
    }

    /// <inheritdoc/>
    public override void PrintKeys(IReadOnlyList<KeyValue> keys)
    {
        // Collect the lines for a single write, because the stream is unbuffered.
        using var lines = new MemoryStream();
        foreach (var key in keys)
        {
            if (parts is KeyParts.All or KeyParts.Keys)
            {
                Write(lines, key.Key);
                lines.WriteByte((byte)'\n');
            }

            if (parts is KeyParts.All or KeyParts.Values or KeyParts.Bytes)
            {
                Write(lines, key.Value);
            }

            if (parts is KeyParts.All or KeyParts.Values)
            {
                lines.WriteByte((byte)'\n');
            }
        }

        lines.WriteTo(output);
        output.Flush();
    }

    /// <inheritdoc/>
    public override void EndKeys(long count, bool more)
    {
        if (parts == KeyParts.Count)
        {
            Say($"{count}");
        }
    }

    /// <inheritdoc/>
    public override void Print(PutAnswer answer)
    {
        Say("OK");
        PrintPrevious(answer.Previous);
    }

    /// <inheritdoc/>
    public override void Print(DeleteAnswer answer)
    {
        Say($"{answer.Deleted}");
        PrintKeys(answer.Previous);
    }

    /// <inheritdoc/>
    public override void Print(TxnAnswer answer)
    {
        Say(answer.Succeeded ? "SUCCESS" : "FAILURE");
        foreach (var step in answer.Answers)
        {
            Say("");
            PrintStep(step);
        }
    }

    /// <inheritdoc/>
    public override void Print(WatchAnswer answer)
    {
        if (answer.Events.Count == 0)
        {
            Say($"progress notify: {answer.Header.Revision}");
        }

        foreach (var change in answer.Events)
        {
            Say(change.Kind == WatchEventKind.Put ? "PUT" : "DELETE");
            PrintPrevious(change.Previous);
            PrintKeys([change.KeyValue]);
        }
    }

    /// <inheritdoc/>
    public override void PrintCompacted(Answer answer, long revision) => Say($"compacted revision {revision}");

    /// <inheritdoc/>
    public override void PrintGranted(LeaseAnswer answer) =>
        Say($"lease {answer.Id} granted with TTL({Seconds(answer.TimeToLive)}s)");

    /// <inheritdoc/>
    public override void PrintRenewed(LeaseAnswer answer) =>
        Say($"lease {answer.Id} keepalived with TTL({Seconds(answer.TimeToLive)})");

    /// <inheritdoc/>
    public override void PrintRevoked(Answer answer, LeaseId id) => Say($"lease {id} revoked");

    /// <inheritdoc/>
    public override void Print(LeaseStatusAnswer answer, bool withKeys)
    {
        var keys = withKeys ? $", attached keys([{TerminalText.Escape(string.Join(' ', answer.Keys))}])" : "";
        Say(answer.Remaining < TimeSpan.Zero
            ? $"lease {answer.Id} already expired"
            : $"lease {answer.Id} granted with TTL({Seconds(answer.Granted)}s), "
                + $"remaining({Seconds(answer.Remaining)}s){keys}");
    }

    /// <inheritdoc/>
    public override void Print(LeaseListAnswer answer)
    {
        Say($"found {answer.Ids.Count} leases");
        foreach (var id in answer.Ids)
        {
            Say($"{id}");
        }
    }

    /// <summary>Prints a line of text.</summary>
    protected void Say(string line)
    {
        output.Write(Encoding.UTF8.GetBytes($"{line}\n"));
        output.Flush();
    }

    private void PrintPrevious(KeyValue? previous)
    {
        if (previous is not null)
        {
            PrintKeys([previous]);
        }
    }

    private void Write(MemoryStream lines, Bytes bytes) =>
        lines.Write(isHex ? Encoding.ASCII.GetBytes(HexText.Of(bytes.Span))
            : IsTerminal && parts != KeyParts.Bytes ? Encoding.UTF8.GetBytes(TerminalText.EscapeLines($"{bytes}"))
            : bytes.Span);
}
