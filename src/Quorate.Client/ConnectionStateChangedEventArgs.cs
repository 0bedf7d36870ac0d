namespace Quorate.Client;

/// <summary>Provides data for <see cref="IQuorateClient.ConnectionStateChanged"/>.</summary>
/// <param name="state">The new state.</param>
/// <param name="error">Why the client is disconnected, if it is.</param>
public sealed class ConnectionStateChangedEventArgs(QuorateConnectionState state, QuorateException? error) : EventArgs
{
    /// <summary>Gets the new state.</summary>
    public QuorateConnectionState State { get; } = state;

    /// <summary>Gets why the client is disconnected, or <see langword="null"/> in the other states.</summary>
    public QuorateException? Error { get; } = error;
}
