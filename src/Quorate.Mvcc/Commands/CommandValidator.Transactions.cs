using System.Text;

namespace Quorate.Mvcc;

/// <content>Validates the commands of client transactions, such as commits and key reservations.</content>
public static partial class CommandValidator
{
    private static CommandFault? ValidateCommit(CommitCommand commit, CommandBounds bounds)
    {
        var size = TransactionLimits.SizeOf(commit);
        var sizeMax = TransactionLimits.CommitBytesMax(bounds);
        if (size > sizeMax)
        {
            return new CommandFault(
                CommandFaultCode.TooLarge,
                $"the transaction is {size} bytes, and the limit is {sizeMax}: split it, or raise --max-request-bytes");
        }

        return ValidateSpans(commit.TouchedSpans())
            ?? ValidateLabel(commit.Label)
            ?? Unless(
                commit.Reads.Count == 0 || commit.Base.Value > 0,
                "a transaction with reads must specify its base revision")
            ?? Unless(
                commit.Puts.All(static put => put is { IgnoreValue: false, IgnoreLease: false, PrevKv: false }),
                "a put in a transaction accepts only a key, a value and a lease")
            ?? ValidateTxn(new TxnCommand(commit.Conditions, [], []), bounds.TxnOperationsMax, depth: 1);
    }

    private static CommandFault? ValidateClaim(ClaimCommand claim)
    {
        var (kind, msMax) = claim.IsPin
            ? ("pin", TransactionLimits.PinMsMax)
            : ("reservation", TransactionLimits.ReservationMsMax);
        var bytes = claim.Spans.Sum(static span => (long)span.Key.Length + span.RangeEnd.Length);
        return ValidateSpans(claim.Spans)
            ?? ValidateLabel(claim.Label)
            ?? Unless(claim.TransactionId != 0, $"a {kind} needs a transaction id other than 0")
            ?? Unless(claim.Revision.Value >= 0, $"the revision of a {kind} cannot be negative")
            ?? Unless(
                claim.TimeToLiveMs > 0 && claim.TimeToLiveMs <= msMax,
                $"the time to live of a {kind} must be 1 to {msMax} ms, not {claim.TimeToLiveMs}")
            ?? Unless(
                claim.Spans.Count <= TransactionLimits.ReservationSpansMax
                    && bytes <= TransactionLimits.ReservationBytesMax,
                $"a reservation can have at most {TransactionLimits.ReservationSpansMax} spans, with "
                + $"{TransactionLimits.ReservationBytesMax} bytes in total: reserve one range that covers them");
    }

    private static CommandFault? ValidateSpans(IEnumerable<KeySpan> spans) =>
        spans.Any(static span => span.Key.IsEmpty) ? KeyMissing : null;

    private static CommandFault? ValidateLabel(string label) =>
        Encoding.UTF8.GetByteCount(label) > TransactionLimits.LabelBytesMax
            ? new CommandFault(
                CommandFaultCode.InvalidTransaction,
                $"a label must have at most {TransactionLimits.LabelBytesMax} bytes")
            : null;

    private static CommandFault? Unless(bool holds, string rule) =>
        holds ? null : new CommandFault(CommandFaultCode.InvalidTransaction, rule);
}
