using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>The simulated peer transport of one node process.</summary>
/// <param name="network">The network.</param>
/// <param name="host">The machine whose links, and their faults, the process uses.</param>
/// <param name="process">The process.</param>
/// <param name="copy">The copy of that machine on which the process runs, if any.</param>
internal sealed class SimTransport(SimNetwork network, int host, SimProcess process, ISimHost? copy = null)
    : IPeerTransport
{
    public int Host => host;

    public ISimHost Machine => copy ?? network.HostAt(host);

    public bool IsCopy => copy is not null;

    public SimProcess Process => process;

    public Func<IPeerConnection, IPeerConnectionHandler?>? Accept { get; private set; }

    public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
    {
        process.Touch();
        Accept = accept;
        if (!IsCopy)
        {
            network.Listen(host, this);
        }
    }

    public void Dial(string peerUrl, IPeerConnectionHandler handler)
    {
        process.Touch();
        network.Dial(this, peerUrl, handler);
    }

    /// <summary>Runs an action inside the simulated process, unless that process has exited.</summary>
    public void Tell(Action action)
    {
        if (process.IsAlive)
        {
            Machine.Enter(process, action);
        }
    }

    public void FrameLeaves(ReadOnlySpan<byte> body) => Machine.FrameLeaves(body);
}
