namespace Quorate.Simulator;

/// <summary>A connection with two ends, each of which queues its incoming data.</summary>
internal sealed class SimConnection
{
    private readonly SimNetwork _network;
    private bool _isForgotten;

    public SimConnection(SimNetwork network, SimTransport dialer, SimTransport listener)
    {
        _network = network;
        Dialed = new SimConnectionEnd(network, this, dialer);
        Accepted = new SimConnectionEnd(network, this, listener);
        Dialed.Other = Accepted;
        Accepted.Other = Dialed;
    }

    /// <summary>The side of the connection that belongs to the dialing process.</summary>
    public SimConnectionEnd Dialed { get; }

    /// <summary>The side of the connection that belongs to the listening process.</summary>
    public SimConnectionEnd Accepted { get; }

    /// <summary>Whether nothing passes any more in either direction, as when a firewall has forgotten it.</summary>
    public bool IsStalled { get; set; }

    /// <summary>Closes both ends at once and drops the data in flight.</summary>
    public void Reset(string why)
    {
        Dialed.EndSoon(why);
        Accepted.EndSoon(why);
    }

    public void Resume()
    {
        Dialed.Resume();
        Accepted.Resume();
    }

    public void ProcessEnded(SimProcess process, bool isTold)
    {
        ProcessEnded(Dialed, process, isTold);
        ProcessEnded(Accepted, process, isTold);
    }

    /// <summary>Resets the connection if the process at either end has died.</summary>
    public void DropIfHalfOpen()
    {
        if (!Dialed.Transport.Process.IsAlive || !Accepted.Transport.Process.IsAlive)
        {
            Reset("reset by a new process");
        }
    }

    /// <summary>Removes the connection from the network once both ends are closed.</summary>
    public void ForgetIfDone()
    {
        if (!_isForgotten && Dialed.IsOver && Accepted.IsOver)
        {
            _isForgotten = true;
            _network.Forget(this);
        }
    }

    private void ProcessEnded(SimConnectionEnd end, SimProcess process, bool isTold)
    {
        if (end.Transport.Process != process)
        {
            return;
        }

        if (isTold)
        {
            end.Other!.QueueEnd("the other process has ended");
        }

        ForgetIfDone();
    }
}
