using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>
/// Describes one term of leadership. A leader-elected service and its scoped dependencies can inject it, or the
/// underlying <see cref="ILeadership"/>.
/// </summary>
/// <param name="leadership">The leadership of this term.</param>
public sealed class LeaderContext(ILeadership leadership)
{
    /// <summary>Gets the name of the election.</summary>
    public string Name => Leadership.Name.ToString();

    /// <summary>
    /// Gets a number that is greater than that of every earlier term. Send it with writes to other systems, so that
    /// they can reject a former leader that was paused.
    /// </summary>
    public long FencingToken => Leadership.Fence;

    /// <summary>Gets a transaction condition that is true only during this term.</summary>
    public Compare IsHeld => Leadership.IsHeld;

    /// <summary>Gets a token that is canceled when this instance can no longer assume that it is the leader.</summary>
    public CancellationToken Lost => Leadership.Lost;

    /// <summary>Gets the underlying leadership, which can publish a value to observers or resign early.</summary>
    public ILeadership Leadership { get; } = leadership ?? throw new ArgumentNullException(nameof(leadership));
}
