using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>
/// Prints key and lease responses, with one subclass per output format. A range is printed in parts, so memory use does
/// not depend on its size.
/// </summary>
internal abstract class ResponsePrinter
{
    /// <summary>Starts the output of a range.</summary>
    public abstract void BeginKeys(AnswerHeader header);

    /// <summary>Prints some of the keys.</summary>
    public abstract void PrintKeys(IReadOnlyList<KeyValue> keys);

    /// <summary>Finishes the output of a range.</summary>
    /// <param name="count">How many keys the range holds.</param>
    /// <param name="more">Whether the limit has left keys out.</param>
    public abstract void EndKeys(long count, bool more);

    public abstract void Print(PutAnswer answer);

    public abstract void Print(DeleteAnswer answer);

    public abstract void Print(TxnAnswer answer);

    public abstract void Print(WatchAnswer answer);

    /// <summary>Prints the result of a compaction.</summary>
    /// <param name="answer">The response.</param>
    /// <param name="revision">The oldest revision that is left.</param>
    public abstract void PrintCompacted(Answer answer, long revision);

    public abstract void PrintGranted(LeaseAnswer answer);

    public abstract void PrintRenewed(LeaseAnswer answer);

    public abstract void PrintRevoked(Answer answer, LeaseId id);

    /// <summary>Prints a lease's time to live.</summary>
    /// <param name="answer">The lease's status. The remaining time is negative if it has expired.</param>
    /// <param name="withKeys">Whether its keys were asked for.</param>
    public abstract void Print(LeaseStatusAnswer answer, bool withKeys);

    public abstract void Print(LeaseListAnswer answer);

    /// <summary>Prints a complete range response.</summary>
    public void Print(GetAnswer answer)
    {
        BeginKeys(answer.Header);
        PrintKeys(answer.KeyValues);
        EndKeys(answer.Count, answer.More);
    }

    /// <summary>Prints what one operation of a transaction did.</summary>
    protected void PrintStep(Answer step)
    {
        switch (step)
        {
            case GetAnswer get:
                Print(get);
                break;
            case PutAnswer put:
                Print(put);
                break;
            case DeleteAnswer delete:
                Print(delete);
                break;
            case TxnAnswer inner:
                Print(inner);
                break;
        }
    }

    /// <summary>Converts a duration to whole seconds.</summary>
    protected static long Seconds(TimeSpan span) => (long)span.TotalSeconds;
}
