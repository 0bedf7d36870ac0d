using System.Text;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>Prints raw keys and values for scripts, like <c>etcdctl -w simple</c>.</summary>
/// <param name="output">A byte stream, since values need not be text.</param>
/// <param name="parts">What is printed of each key.</param>
/// <param name="isHex">Whether keys and values are written in hexadecimal: <c>\x61\x62</c>.</param>
internal class LinePrinter(Stream output, KeyParts parts = KeyParts.All, bool isHex = false) : ResponsePrinter
{
    // Small enough to keep the buffer off the large object heap.
    private const int WriteBytes = 32 << 10;

    /// <summary>Whether the output is a terminal, where control characters are escaped except with --raw.</summary>
    public bool IsTerminal { get; init; }

    /// <inheritdoc/>
    public override void BeginKeys(AnswerHeader header)
    {
    }

    /// <inheritdoc/>
    public override void PrintKeys(IReadOnlyList<KeyValue> keys)
    {
        // Collect the lines into few writes, because the stream is unbuffered.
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

            if (lines.Length >= WriteBytes)
            {
                lines.WriteTo(output);
                lines.SetLength(0);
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
            PrintLine($"{count}");
        }
    }

    /// <inheritdoc/>
    public override void Print(PutAnswer response)
    {
        PrintLine("OK");
        PrintPrevious(response.Previous);
    }

    /// <inheritdoc/>
    public override void Print(DeleteAnswer response)
    {
        PrintLine($"{response.Deleted}");
        PrintKeys(response.Previous);
    }

    /// <inheritdoc/>
    public override void Print(TxnAnswer response)
    {
        PrintLine(response.Succeeded ? "SUCCESS" : "FAILURE");
        foreach (var step in response.Answers)
        {
            PrintLine("");
            PrintStep(step);
        }
    }

    /// <inheritdoc/>
    public override void Print(WatchAnswer response)
    {
        if (response.Events.Count == 0)
        {
            PrintLine($"progress notify: {response.Header.Revision}");
        }

        foreach (var change in response.Events)
        {
            PrintLine(change.Kind == WatchEventKind.Put ? "PUT" : "DELETE");
            PrintPrevious(change.Previous);
            PrintKeys([change.KeyValue]);
        }
    }

    /// <inheritdoc/>
    public override void PrintCompacted(Answer response, long revision) => PrintLine($"compacted revision {revision}");

    /// <inheritdoc/>
    public override void PrintGranted(LeaseAnswer response) =>
        PrintLine($"lease {response.Id} granted with TTL({Seconds(response.TimeToLive)}s)");

    /// <inheritdoc/>
    public override void PrintRenewed(LeaseAnswer response) =>
        PrintLine($"lease {response.Id} keepalived with TTL({Seconds(response.TimeToLive)})");

    /// <inheritdoc/>
    public override void PrintRevoked(Answer response, LeaseId id) => PrintLine($"lease {id} revoked");

    /// <inheritdoc/>
    public override void Print(LeaseStatusAnswer response, bool withKeys)
    {
        var keys = withKeys ? $", attached keys([{TerminalText.Escape(string.Join(' ', response.Keys))}])" : "";
        PrintLine(response.Remaining < TimeSpan.Zero
            ? $"lease {response.Id} already expired"
            : $"lease {response.Id} granted with TTL({Seconds(response.Granted)}s), "
                + $"remaining({Seconds(response.Remaining)}s){keys}");
    }

    /// <inheritdoc/>
    public override void Print(LeaseListAnswer response)
    {
        PrintLine($"found {response.Ids.Count} leases");
        foreach (var id in response.Ids)
        {
            PrintLine($"{id}");
        }
    }

    /// <summary>Prints a line of text.</summary>
    protected void PrintLine(string line)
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
