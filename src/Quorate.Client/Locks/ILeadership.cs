namespace Quorate.Client;

/// <summary>The leadership of an election. Disposing it resigns.</summary>
public interface ILeadership : IHold
{
    /// <summary>Publishes a new value.</summary>
    /// <param name="value">The value that observers see.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>A response with the revision of the write.</returns>
    /// <exception cref="QuorateException">The leadership was lost (<c>NotHeld</c>), or the call failed.</exception>
    Task<Answer> ProclaimAsync(Bytes value, CancellationToken cancellationToken = default);
}
