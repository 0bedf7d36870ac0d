using Quorate.Client;

namespace Quorate.Extensions.Tests.Scheduling;

/// <summary>The leadership of a <see cref="JobSimulation"/>: a real key, and a token that it cancels late.</summary>
internal sealed class SimulatedTerm(Bytes key, long fence) : ILeadership
{
    public CancellationTokenSource Stopping { get; } = new();

    public CancellationTokenSource Loss { get; } = new();

    public Task Running { get; set; } = Task.CompletedTask;

    public Bytes Name => key;

    public Bytes Key => key;

    public long Fence => fence;

    public Compare IsHeld => new Compare.CreateRevision(key, CompareResult.Equal, fence);

    public CancellationToken Lost => Loss.Token;

    public Answer Answer => throw new NotSupportedException();

    public Task<Answer> ProclaimAsync(Bytes value, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => throw new NotSupportedException();
}
