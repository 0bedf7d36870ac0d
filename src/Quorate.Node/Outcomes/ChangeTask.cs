namespace Quorate.Node;

/// <summary>Exposes the outcome of a membership change as a task.</summary>
internal sealed class ChangeTask : IChangeWaiter
{
    private readonly TaskCompletionSource<ChangeOutcome> _told =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<ChangeOutcome> Task => _told.Task;

    public void Completed(in ChangeOutcome outcome) => _told.TrySetResult(outcome);
}
