using System.Text;

namespace Quorate.Mvcc;

/// <content>Commits and claims.</content>
public static partial class CommandValidator
{
    private static CommandFault? JudgeCommit(CommitCommand commit, CommandBounds bounds)
    {
        var (size, sizeMax) = (TransactionLimits.SizeOf(commit), TransactionLimits.CommitBytesMax(bounds));
        if (size > sizeMax)
        {
            return new CommandFault(
                CommandFaultCode.TooLarge,
                $"the transaction takes {size} bytes, and the limit is {sizeMax}: split it, "
                + "or raise --max-request-bytes");
        }

        return JudgeSpans(commit.TouchedSpans())
            ?? JudgeLabel(commit.Label)
            ?? Unless(
                commit.Reads.Count == 0 || commit.Base.Value > 0,
                "a transaction that has read names its base: the revision that it has read")
            ?? Unless(
                commit.Puts.All(static put => put is { IgnoreValue: false, IgnoreLease: false, PrevKv: false }),
                "a put of a transaction has a key, a value and a lease, and no options")
            ?? JudgeTxn(new TxnCommand(commit.Conditions, [], []), bounds.TxnOperationsMax, depth: 1);
    }

    private static CommandFault? JudgeClaim(ClaimCommand claim)
    {
        var (kind, msMax) = claim.IsPin
            ? ("pin", TransactionLimits.PinMsMax)
            : ("reservation", TransactionLimits.ReservationMsMax);
        var bytes = claim.Spans.Sum(static span => (long)span.Key.Length + span.RangeEnd.Length);
        return JudgeSpans(claim.Spans)
            ?? JudgeLabel(claim.Label)
            ?? Unless(claim.TransactionId != 0, $"a {kind} needs a transaction id other than 0")
            ?? Unless(claim.Revision.Value >= 0, $"the revision of a {kind} cannot be negative")
            ?? Unless(
                claim.TimeToLiveMs > 0 && claim.TimeToLiveMs <= msMax,
                $"a {kind} lives for 1 to {msMax} ms, not for {claim.TimeToLiveMs}")
            ?? Unless(
                claim.Spans.Count <= TransactionLimits.ReservationSpansMax
                    && bytes <= TransactionLimits.ReservationBytesMax,
                $"a reservation has at most {TransactionLimits.ReservationSpansMax} spans, of "
                + $"{TransactionLimits.ReservationBytesMax} bytes together: reserve a range that covers them");
    }

    private static CommandFault? JudgeSpans(IEnumerable<KeySpan> spans) =>
        spans.Any(static span => span.Key.IsEmpty) ? KeyMissing : null;

    private static CommandFault? JudgeLabel(string label) =>
        Encoding.UTF8.GetByteCount(label) > TransactionLimits.LabelBytesMax
            ? new CommandFault(
                CommandFaultCode.InvalidTransaction, $"a label has at most {TransactionLimits.LabelBytesMax} bytes")
            : null;

    private static CommandFault? Unless(bool holds, string rule) =>
        holds ? null : new CommandFault(CommandFaultCode.InvalidTransaction, rule);
}
