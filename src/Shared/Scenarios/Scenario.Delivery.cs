using Quorate.Raft;

namespace Shared;

/// <summary>Delivers messages and snapshots, on command or by the virtual clock.</summary>
internal sealed partial class Scenario
{
    /// <summary>How many ticks the <c>delay</c> command adds.</summary>
    public const int DelayTicks = 10;

    private const int TicksMax = 3000;

    /// <summary>The ticks that <c>run</c> has counted.</summary>
    public int Now { get; private set; }

    /// <summary>Called after each tick of <c>run</c>.</summary>
    public Action OnTick { get; set; } = static () => { };

    /// <summary>Whether a message would be lost if it arrived now.</summary>
    public bool IsLost(Message message) => Network.IsCut(message.From, message.To)
        || _members.ElementAtOrDefault((int)message.To.Value - 1) is not { IsUp: true, IsPaused: false };

    private static string TextOf(Packet packet) =>
        MessageText.Of(packet.Message) + (packet.IsSnapshotData ? " data" : "");

    // In each tick, the fsyncs that began in the previous one complete, and the messages that are due arrive.
    private void RunClock(int ticks)
    {
        for (var i = 0; i < ticks; i++)
        {
            if (++Now > TicksMax)
            {
                throw new ScenarioException($"a scenario can run for at most {TicksMax} ticks");
            }

            var awake = Array.FindAll(_members, member => member is { IsUp: true, IsPaused: false });
            foreach (var member in awake)
            {
                Persist(member, member.Disk.Mode == DiskMode.Stalled ? 0 : member.Disk.PendingCount);
                member.Tick();
                Fetch(member);
            }

            Network.Packets.FindAll(packet => packet.DueAt <= Now).ForEach(packet => MoveOne("deliver", packet));
            foreach (var member in awake)
            {
                Apply(member);
                member.SnapshotsToSend.ForEach(snapshot => Network.Send(
                    new Message.SnapshotRequest(member.Id, snapshot.To, snapshot.Term, member.Disk.Snapshot!), Now,
                    isSnapshotData: true));
                member.SnapshotsToSend.Clear();
            }

            Check();
            OnTick();
        }
    }

    private void Move(string verb, string[] words)
    {
        // "deliver" without a filter repeats until no messages are left. Any other command handles only the messages
        // that are already queued.
        var isWhole = words.Length == 0 && verb == "deliver";
        do
        {
            Array.ForEach(Network.Select(words, _members.Length), packet => MoveOne(verb, packet));
        }
        while (isWhole && Network.Packets.Count > 0);
    }

    private void MoveOne(string verb, Packet packet)
    {
        Spend(1);
        var message = packet.Message;
        switch (verb)
        {
            case "duplicate":
                Network.Send(message, Now, packet.IsSnapshotData);
                return;
            case "delay":
                packet.DueAt = Math.Max(packet.DueAt, Now) + DelayTicks;
                return;
        }

        Network.Packets.Remove(packet);
        var isLost = verb == "drop" || IsLost(message);
        _output.Add($"{TextOf(packet)}{(isLost ? " (lost)" : "")}");
        if (packet.IsSnapshotData)
        {
            var snapshot = ((Message.SnapshotRequest)message).Metadata;
            EndTransfer(Member($"{message.From}"), Member($"{message.To}"), snapshot, succeeded: !isLost);
        }
        else if (!isLost)
        {
            ForEach($"{message.To}", member => member.Step(message));
        }
    }

    private void Stream(SimulatedMember to, bool succeeded)
    {
        var sender = Array.Find(_members, member => member.SnapshotsToSend.Exists(one => one.To == to.Id))
            ?? throw new ScenarioException($"{to.Id} has not accepted a snapshot");
        sender.SnapshotsToSend.RemoveAt(sender.SnapshotsToSend.FindIndex(one => one.To == to.Id));
        EndTransfer(sender, to, sender.Disk.Snapshot!, succeeded);
    }

    private static void EndTransfer(SimulatedMember from, SimulatedMember to, SnapshotMetadata snapshot, bool succeeded)
    {
        if (succeeded)
        {
            to.Do(core => core.SnapshotReceived(snapshot));
        }

        if (from.IsUp)
        {
            from.Do(core => core.SnapshotSent(to.Id, snapshot.Last, succeeded));
        }
    }
}
