namespace Quorate.Node;

/// <summary>
/// Collects waiters and their outcomes during a loop iteration or under a lock, and completes them afterwards, so that
/// no waiter runs inside a critical section.
/// </summary>
internal sealed class Completions(ICompletionDispatcher dispatcher)
{
    private List<ProposalCompletion> _proposals = [];
    private List<ReadCompletion> _reads = [];
    private List<AnswerCompletion> _responses = [];

    public void Add(IProposalWaiter waiter, in ProposeOutcome outcome) => _proposals.Add(new(waiter, outcome));

    public void Add(IReadWaiter waiter, in ReadOutcome outcome) => _reads.Add(new(waiter, outcome));

    public void Add(IChangeWaiter waiter, ChangeOutcome outcome) =>
        _responses.Add(new(() => waiter.Completed(outcome)));

    public void Add<T>(Action<T> callback, T response) => _responses.Add(new(() => callback(response)));

    /// <summary>Passes all collected waiters to the dispatcher, which completes them.</summary>
    public void Dispatch()
    {
        _proposals = Dispatch(_proposals);
        _reads = Dispatch(_reads);
        _responses = Dispatch(_responses);
    }

    private List<T> Dispatch<T>(List<T> gathered)
        where T : struct, ICompletion =>
        gathered.Count > 0 ? dispatcher.Tell(gathered) : gathered;
}
