namespace Quorate.Simulator;

/// <summary>Sees the body of every frame on the simulated network, with the processes at both ends.</summary>
internal interface IFrameObserver
{
    void OnSent(SimTransport from, SimTransport to, ReadOnlySpan<byte> body);

    /// <summary>Called after the receiver has handled the frame.</summary>
    void OnReceived(SimTransport from, SimTransport to, ReadOnlySpan<byte> body);
}
