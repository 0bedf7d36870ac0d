using System.Runtime.CompilerServices;
using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>
/// Checks every response against the committed log, which orders all writes. A history is linearizable if and only if
/// each response matches the model at its position in the log, and the order respects real time: an operation comes
/// after all that completed before it was invoked.
/// </summary>
/// <remarks>
/// The check is incremental and takes linear time. An operation with an unknown outcome may be in the log, a rejected
/// one must not be, and none may appear twice.
/// </remarks>
internal sealed class HistoryChecker
{
    private const string Name = "History";
    private readonly List<Operation> _operations = [];
    private readonly Dictionary<int, ulong> _placeOf = [];
    private readonly Queue<Operation> _unjudged = new();
    private readonly List<ModelAnswer> _answers = [default];
    private readonly RenewalBook _renewals = new();
    private ulong _indexTold;
    private long _revisionTold = 1;
    private long _revisionSeen = 1;

    public ModelStore Model { get; } = new();

    public IReadOnlyList<Operation> Operations => _operations;

    public long Completed { get; private set; }

    /// <summary>The highest revision returned to any client.</summary>
    public long RevisionTold => _revisionTold;

    /// <summary>The model's result for the entry at this index.</summary>
    public ModelAnswer AnswerAt(ulong index) => _answers[checked((int)index)];

    /// <summary>Records the start of an operation.</summary>
    public void Invoked(Operation operation)
    {
        operation.IndexFloor = _indexTold;
        operation.RevisionFloor = operation.IsWrite ? _revisionSeen : _revisionTold;
        _operations.Add(operation);
    }

    /// <summary>Records the completion of an operation, whose outcome is already set.</summary>
    public void Returned(Operation operation)
    {
        if (operation.Outcome == OperationOutcome.Done)
        {
            Completed++;
            _indexTold = Math.Max(_indexTold, operation.Index);
            _revisionSeen = Math.Max(_revisionSeen, operation.Revision);
            if (operation.Kind != OperationKind.StaleRead)
            {
                _revisionTold = Math.Max(_revisionTold, operation.Revision);
            }
        }

        _unjudged.Enqueue(operation);
    }

    /// <summary>Applies the next committed entry. The operation is null if no client wrote it.</summary>
    public void Committed(ulong index, Operation? operation)
    {
        var before = Model.Revision;
        var answer = Model.Apply(index, operation);
        _answers.Add(answer);
        if (operation is null)
        {
            return;
        }

        if (operation is { Kind: OperationKind.LeaseRenew, Batch: null or { IsAfterOutage: false } })
        {
            _renewals.Committed(index, operation.Batch?.Ids ?? [operation.Lease]);
        }

        Demand(_placeOf.TryAdd(operation.Id, index), operation, $"is committed twice, the second time at {index}");
        Demand(operation.Outcome != OperationOutcome.NotDone, operation, $"was refused and is committed at {index}");
        Demand(index > operation.IndexFloor, operation,
            $"is committed at {index}, before {operation.IndexFloor}, which was answered before it was called");
        Demand(before >= operation.RevisionFloor, operation,
            $"is committed at {index}, before revision {operation.RevisionFloor}, which was seen before it was called");
    }

    /// <summary>Checks the client responses that have been recorded since this method last ran.</summary>
    public void Judge()
    {
        while (_unjudged.TryDequeue(out var operation))
        {
            Judge(operation);
        }
    }

    /// <summary>Verifies at the end of the run that no response is left unchecked.</summary>
    public void Finish()
    {
        Judge();
        foreach (var operation in _operations)
        {
            Demand(operation.Outcome != OperationOutcome.Pending, operation, "was never answered");
        }

        if (_renewals.FindUnasked() is var (index, lease))
        {
            throw new CheckerException(Name, $"lease {lease} is renewed at {index}, and nobody has asked for it");
        }
    }

    private void Judge(Operation operation)
    {
        switch (operation.Outcome)
        {
            case OperationOutcome.NotDone when operation.IsWrite:
                Demand(!_placeOf.ContainsKey(operation.Id), operation, "was refused and is committed");
                break;
            case OperationOutcome.Unknown when operation.Kind == OperationKind.LeaseRenew:
                _renewals.NoteUnknown(operation);
                break;
            case OperationOutcome.Done when operation.Kind == OperationKind.LeaseRenew:
                Demand(_renewals.TryName(operation), operation, "was acknowledged, and stands elsewhere or nowhere");
                Demand(operation.Index > operation.IndexFloor, operation,
                    $"stands before {operation.IndexFloor}, which was answered before it was called");
                JudgeAnswer(operation);
                break;
            case OperationOutcome.Done when operation.IsWrite:
                JudgeWrite(operation);
                break;
            case OperationOutcome.Done:
                JudgeRead(operation);
                break;
        }
    }

    private void JudgeWrite(Operation operation)
    {
        Demand(_placeOf.TryGetValue(operation.Id, out var place), operation, "was acknowledged and is not committed");
        Demand(place == operation.Index, operation, $"was told index {operation.Index} and stands at {place}");
        JudgeAnswer(operation);
    }

    private void JudgeAnswer(Operation operation)
    {
        var answer = AnswerAt(operation.Index);
        var isRejected = answer.NotRenewed?.Contains(operation.Lease) ?? answer.IsRejected;
        Demand(isRejected == operation.IsRejected, operation, $"should be rejected: {isRejected}");
        Demand(answer.Revision == operation.Revision, operation, $"should be told revision {answer.Revision}");
        Demand(answer.Succeeded == operation.Succeeded, operation,
            $"was told that its conditions hold: {operation.Succeeded}");
        Demand(answer.Deleted == operation.Deleted, operation,
            $"was told that {operation.Deleted} keys went, not {answer.Deleted}");
        if (operation is { Kind: OperationKind.Txn, AtRevision: > 0, IsRejected: false })
        {
            JudgeSeen(operation, operation.AtRevision);
        }
    }

    private void JudgeRead(Operation operation)
    {
        Demand(operation.Revision <= Model.Revision, operation, "saw a revision that is not committed");
        if (operation.Kind == OperationKind.Read)
        {
            Demand(operation.Revision >= operation.RevisionFloor, operation,
                $"is stale: revision {operation.RevisionFloor} was answered before it was called");
        }

        if (operation.ReadError != ReadError.None)
        {
            Demand(
                operation.ReadError == ReadError.Compacted && operation.AtRevision < Model.CompactRevision, operation,
                $"was told {operation.ReadError}; the compact revision is {Model.CompactRevision}");
            return;
        }

        JudgeSeen(operation, operation.AtRevision > 0 ? operation.AtRevision : operation.Revision);
    }

    private void JudgeSeen(Operation operation, long revision)
    {
        var expected = Model.Range(operation.Low, operation.High, revision);
        Demand(expected.SequenceEqual(operation.Seen), operation,
            $"saw {{{string.Join(' ', operation.Seen)}}}, not {{{string.Join(' ', expected)}}}");
    }

    private static void Demand(
        bool condition, Operation? operation, [InterpolatedStringHandlerArgument(nameof(condition))] Because because)
    {
        if (!condition)
        {
            throw new CheckerException(Name, $"{operation} {because.ToString()}");
        }
    }
}
