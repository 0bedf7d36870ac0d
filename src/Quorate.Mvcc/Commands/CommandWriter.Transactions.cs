using System.Text;

namespace Quorate.Mvcc;

/// <content>Writes transaction commits, compaction pins and key reservations.</content>
internal ref partial struct CommandWriter
{
    private static int CommitLength(CommitCommand commit) => checked(
        CommandFormat.CommitFixedBytes + Encoding.UTF8.GetByteCount(commit.Label)
        + SpansLength(commit.Reads) + commit.Conditions.Sum(CompareLength) + SpansLength(commit.Removes)
        + commit.Puts.Sum(static put => CommandFormat.CommitPutFixedBytes + put.Key.Length + put.Value.Length)
        + commit.Adjusts.Sum(static adjust => CommandFormat.AdjustFixedBytes + adjust.Key.Length));

    private static int ClaimLength(ClaimCommand claim) =>
        CommandFormat.ClaimFixedBytes + Encoding.UTF8.GetByteCount(claim.Label) + SpansLength(claim.Spans);

    private static int SpansLength(IReadOnlyList<KeySpan> spans) =>
        spans.Sum(static span => CommandFormat.SpanFixedBytes + span.Key.Length + span.RangeEnd.Length);

    private void WriteCommit(CommitCommand commit)
    {
        Int64(commit.FirstTriedAfter.Value);
        Int64(commit.Base.Value);
        Int64((long)commit.TransactionId);
        Text(commit.Label);
        WriteSpans(commit.Reads);
        Int32(commit.Conditions.Count);
        foreach (var condition in commit.Conditions)
        {
            WriteCompare(condition);
        }

        WriteSpans(commit.Removes);
        Int32(commit.Puts.Count);
        foreach (var put in commit.Puts)
        {
            Counted(put.Key);
            Counted(put.Value);
            Int64(put.Lease);
        }

        Int32(commit.Adjusts.Count);
        foreach (var adjust in commit.Adjusts)
        {
            Counted(adjust.Key);
            Int64(adjust.Delta);
        }
    }

    private void WriteClaim(ClaimCommand claim)
    {
        Int64((long)claim.TransactionId);
        Int64(claim.Revision.Value);
        Int64(claim.TimeToLiveMs);
        Text(claim.Label);
        WriteSpans(claim.Spans);
    }

    private void WriteSpans(IReadOnlyList<KeySpan> spans)
    {
        Int32(spans.Count);
        foreach (var span in spans)
        {
            Counted(span.Key);
            Counted(span.RangeEnd);
        }
    }

    private void Counted(ReadOnlyMemory<byte> bytes)
    {
        Int32(bytes.Length);
        Bytes(bytes.Span);
    }
}
