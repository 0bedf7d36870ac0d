using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// Reads a transaction in place, and lists the operations on the branches that its compares choose. It accepts exactly
/// the bytes that <see cref="CommandReader"/> accepts; see docs/format/commands.md.
/// </summary>
internal sealed class TxnPlan
{
    private readonly List<Step> _steps = [];

    /// <summary>
    /// The steps in execution order. Each transaction, whether outermost or nested, has a step of its own, followed by
    /// the steps of its chosen branch.
    /// </summary>
    public ReadOnlySpan<Step> Steps => CollectionsMarshal.AsSpan(_steps);

    /// <summary>Whether the bytes are one valid encoded transaction body, with nothing left over.</summary>
    /// <param name="body">The bytes.</param>
    /// <param name="hasPuts">Set if any branch has a put.</param>
    /// <param name="depth">The transaction's level of nesting.</param>
    public static bool IsWellFormed(ReadOnlyMemory<byte> body, ref bool hasPuts, int depth = 1)
    {
        var bytes = body.Span;
        var at = CommandFormat.TxnFixedBytes;
        if (bytes.Length < at || depth > CommandLimits.TxnDepthMax)
        {
            return false;
        }

        var (compares, successes, failures) = CountsOf(bytes);
        for (; compares > 0 && CompareReader.TryRead(bytes[at..], out var compare); compares--)
        {
            at += compare.Length;
        }

        var operations = successes + failures;
        for (; operations > 0 && TryReadOperation(bytes, ref at, out var step); operations--)
        {
            hasPuts |= step.Kind == CommandFormat.Put;
            var isWellFormed = step.Kind switch
            {
                CommandFormat.Put => PutReader.TryRead(bytes[step.Body], out _),
                CommandFormat.DeleteRange => new CommandReader(body[step.Body]).ReadWhole(step.Kind) is not null,
                CommandFormat.Range => new CommandReader(body[step.Body]).ReadWholeRange() is not null,
                CommandFormat.Txn => IsWellFormed(body[step.Body], ref hasPuts, depth + 1),
                _ => false,
            };
            if (!isWellFormed)
            {
                return false;
            }
        }

        // A loop that stopped at a malformed item has left its count above 0.
        return compares == 0 && operations == 0 && at == bytes.Length;
    }

    /// <summary>
    /// Evaluates a transaction's compares, and replaces <c>Steps</c> with the steps of the chosen branches. The body
    /// must be well formed.
    /// </summary>
    public void Choose(ReadOnlySpan<byte> body, in TxnConditions state)
    {
        _steps.Clear();
        Add(body, at: 0, state);
    }

    private static (long Compares, long Successes, long Failures) CountsOf(ReadOnlySpan<byte> txn) => (
        BinaryPrimitives.ReadUInt32LittleEndian(txn),
        BinaryPrimitives.ReadUInt32LittleEndian(txn[4..]),
        BinaryPrimitives.ReadUInt32LittleEndian(txn[8..]));

    private static bool TryReadOperation(ReadOnlySpan<byte> bytes, ref int at, out Step step)
    {
        var start = at + CommandFormat.OperationFixedBytes;
        var length = start <= bytes.Length ? BinaryPrimitives.ReadInt32LittleEndian(bytes[(at + 1)..]) : -1;
        if (length < 0 || length > bytes.Length - start)
        {
            step = default;
            return false;
        }

        step = new Step(bytes[at], start..(start + length));
        at = start + length;
        return true;
    }

    // Evaluates the compares of the transaction at this offset, and adds the steps of the branch that they choose.
    private void Add(ReadOnlySpan<byte> bytes, int at, in TxnConditions state)
    {
        var (compares, successes, failures) = CountsOf(bytes[at..]);
        var succeeded = true;
        at += CommandFormat.TxnFixedBytes;
        for (; compares > 0 && CompareReader.TryRead(bytes[at..], out var compare); compares--)
        {
            succeeded = succeeded && state.Holds(compare);
            at += compare.Length;
        }

        // The failure branch is encoded after the success branch, which must be read to get past it.
        var skipped = succeeded ? 0L : successes;
        var count = succeeded ? successes : failures;
        _steps.Add(new Step(CommandFormat.Txn, Body: default, succeeded, (int)count));
        for (var i = 0; i < skipped + count && TryReadOperation(bytes, ref at, out var step); i++)
        {
            if (i < skipped)
            {
                continue;
            }

            if (step.Kind == CommandFormat.Txn)
            {
                Add(bytes, step.Body.Start.Value, state);
            }
            else
            {
                _steps.Add(step);
            }
        }
    }

    /// <summary>An operation, or the start of a transaction.</summary>
    /// <param name="Kind">Its kind in <see cref="CommandFormat"/>.</param>
    /// <param name="Body">For an operation, its byte range within the encoded outermost transaction.</param>
    /// <param name="Succeeded">Whether a transaction's compares hold.</param>
    /// <param name="Count">The number of operations in a transaction's chosen branch.</param>
    public readonly record struct Step(byte Kind, Range Body, bool Succeeded = false, int Count = 0);
}
