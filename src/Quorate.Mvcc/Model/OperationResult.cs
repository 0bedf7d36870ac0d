namespace Quorate.Mvcc;

/// <summary>The result of one operation of a transaction.</summary>
public abstract class OperationResult
{
    private protected OperationResult()
    {
    }
}

/// <summary>The result of a put.</summary>
/// <param name="prevKvs">The previous key-value, if it was requested and the key existed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PutOperationResult(IReadOnlyList<KeyValue> prevKvs) : OperationResult
{
    /// <summary>The previous key-value, if it was requested and the key existed.</summary>
    public IReadOnlyList<KeyValue> PrevKvs { get; } = prevKvs;
}

/// <summary>The result of a delete.</summary>
/// <param name="deleted">The number of deleted keys.</param>
/// <param name="prevKvs">The deleted key-values, if they were requested.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DeleteRangeOperationResult(long deleted, IReadOnlyList<KeyValue> prevKvs) : OperationResult
{
    /// <summary>The number of deleted keys.</summary>
    public long Deleted { get; } = deleted;

    /// <summary>The deleted key-values, if they were requested.</summary>
    public IReadOnlyList<KeyValue> PrevKvs { get; } = prevKvs;
}

/// <summary>The result of a range read.</summary>
/// <param name="range">The keys that were read.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RangeOperationResult(RangeResult range) : OperationResult
{
    /// <summary>The keys that were read.</summary>
    public RangeResult Range { get; } = range;
}

/// <summary>The result of a transaction, which may be nested.</summary>
/// <param name="succeeded">Whether all compares held.</param>
/// <param name="responses">One result for each operation of the branch taken, in order.</param>
public sealed class TxnResult(bool succeeded, IReadOnlyList<OperationResult> responses) : OperationResult
{
    /// <summary>Whether all compares held.</summary>
    public bool Succeeded { get; } = succeeded;

    /// <summary>One result for each operation of the branch taken, in order.</summary>
    public IReadOnlyList<OperationResult> Responses { get; } = responses;
}
