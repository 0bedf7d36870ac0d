namespace Quorate.Node;

/// <summary>Exposes the outcome of a membership change as a task.</summary>
internal sealed class ChangeTask : IChangeWaiter
{
    private readonly TaskCompletionSource<ChangeOutcome> _completion =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<ChangeOutcome> Task => _completion.Task;

    public void Completed(in ChangeOutcome outcome) => _completion.TrySetResult(outcome);
}
