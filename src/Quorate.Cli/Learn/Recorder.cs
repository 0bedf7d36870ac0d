using Quorate.Raft;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>
/// Runs a scenario and captures its frames. The same commands always give the same frames, so the page rewinds by
/// cutting the commands short, and the server keeps no state.
/// </summary>
internal sealed class Recorder
{
    // As many as the page shows.
    private const int EntriesShown = 12;
    private const int EventsPerFrameMax = 50;

    private readonly Scenario _scenario = new();
    private readonly List<Frame> _frames = [];
    private readonly List<LabEvent> _events = [];
    private readonly ClientRequests _clients;
    private readonly LabNarrator _narrator;

    // A spare node appears once it has been started.
    private readonly HashSet<NodeId> _shown = [];
    private readonly int _from;
    private int _frameCount;
    private int _violations;

    // The position in _events at which a leader took the next step of a membership change.
    private (NodeId Leader, int At)? _nextStep;

    private Recorder(int from)
    {
        _from = from;
        _clients = new ClientRequests(_scenario, _events.Add);
        _narrator = new LabNarrator(_scenario, _clients);
        _scenario.OnEvent = OnEvent;
    }

    /// <summary>Records a scenario, without the frames before <paramref name="from"/>.</summary>
    /// <exception cref="ScenarioException">A command is invalid. The message names its line.</exception>
    public static Recording Record(ScenarioFile file, int from = 0)
    {
        var recorder = new Recorder(from);
        string[] commands = [.. file.Commands.Select(command => command.Text)];
        string? stopped = null;
        for (var at = 0; at < commands.Length && stopped is null; at++)
        {
            try
            {
                recorder.Execute(commands, at);
            }
            catch (InvariantViolationException e) when (recorder._frameCount > 0)
            {
                // A real node would exit here. Its core is not used again.
                stopped = e.Message;
            }
            catch (Exception e) when (e is ScenarioException or InvariantViolationException)
            {
                throw new ScenarioException($"line {file.Commands[at].Line}: {e.Message}");
            }
        }

        var scenario = recorder._scenario;
        return new Recording(
            commands, [.. recorder._frames], file.Lesson, [.. scenario.Members.Select(member => $"{member.Id}")],
            2 * scenario.ElectionTicks, stopped, string.Join('\n', file.Lines));
    }

    private void OnEvent(SimulatedMember member, ScenarioEvent happened)
    {
        _clients.OnEvent(member, happened);
        if (_narrator.Explain(member, happened) is not { } explained)
        {
            return;
        }

        // The core reports a commit at the end of its turn, after the step of a membership change that it allowed.
        var at = _events.Count;
        switch (happened)
        {
            case ScenarioEvent.Reported(RaftFact.ConfigInForce)
                when member.Running is { Role: RoleState.Leader, Log.Configs: [.., { Config.IsJoint: true }, _] }:
            case ScenarioEvent.Reported(RaftFact.TransferStarted) when LabNarrator.HasRemovedItself(member.Running):
                _nextStep ??= (member.Id, at);
                break;
            case ScenarioEvent.Reported(RaftFact.CommitAdvanced)
                when _nextStep is { } step && step.Leader == member.Id:
                at = step.At;
                _nextStep = null;
                break;
        }

        _events.Insert(at, explained);
    }

    // Commands that start with "-" set the scene: a group of them gives one frame, without events.
    private void Execute(string[] commands, int at)
    {
        var (verb, words) = ScenarioSyntax.Parse(commands[at]);
        var (isSetup, started) = (commands[at][0] == '-', _scenario.Now);
        _scenario.OnTick = () => EndStep(at, _scenario.Now - started, isShown: !isSetup);
        if (_scenario.Members.Count > 0 && CommandEvents.Of(_scenario, verb, words) is { } action)
        {
            _events.Add(action);
        }

        _scenario.Execute(commands[at]);
        if (isSetup)
        {
            EndStep(at, ticks: null, isShown: false);
        }

        if (isSetup ? commands.ElementAtOrDefault(at + 1) is not ['-', ..] : verb != "run")
        {
            EndStep(at, ticks: null, isShown: true);
        }
    }

    private void EndStep(int command, int? ticks, bool isShown)
    {
        _clients.Update();
        _shown.UnionWith(_scenario.Members.Where(one => one.IsUp || one.Disk.Last != default).Select(one => one.Id));
        if (isShown)
        {
            _events.AddRange(_scenario.Violations.Skip(_violations).Select(LabNarrator.Explain));
            _violations = _scenario.Violations.Count;
            if (_frameCount++ >= _from)
            {
                _frames.Add(Capture(command, ticks));
            }
        }

        _events.Clear();
        _nextStep = null;
    }

    private Frame Capture(int command, int? ticks) => new(
        command, ticks, _scenario.Now,
        [.. _scenario.Members.Where(member => _shown.Contains(member.Id)).Select(ViewOf)],
        [.. _scenario.Network.Packets.Select(ViewOf)],
        [.. _scenario.Network.Cuts.Select(cut => $"n{cut.From}>n{cut.To}")],
        [.. _events.TakeLast(EventsPerFrameMax)],
        _clients.Latest,
        _scenario.Violations.ToDictionary(one => $"{one.Property}", one => one.Evidence));

    private MessageView ViewOf(Packet packet) => MessageViews.Of(packet, _clients) with
    {
        Id = packet.Id,
        Type = packet.IsSnapshotData ? "Snapshot data" : packet.Message.GetType().Name,
        Name = MessageViews.PaperNameOf(packet.Message),
        From = $"{packet.Message.From}",
        To = $"{packet.Message.To}",
        Term = packet.Message.Term.Value,
        SentAt = packet.SentAt,
        DueAt = packet.DueAt,
        Dropped = _scenario.IsLost(packet.Message),
    };

    private NodeView ViewOf(SimulatedMember member)
    {
        var disk = member.Disk;
        var hard = member.Core?.HardState ?? disk.HardState;
        var view = new NodeView(
            $"{member.Id}", "down", hard.Term.Value, hard.Vote == NodeId.None ? null : $"{hard.Vote}",
            $"{disk.Mode}".ToLowerInvariant());
        if (member.Core is not { } core)
        {
            // The commit index is not on disk, so this shows which of its entries any node has applied.
            var stored = disk.Entries.TakeLast(EntriesShown).ToArray();
            var commit = stored.Where(_clients.WasApplied).Select(entry => entry.Id.Index).LastOrDefault();
            return view with { Commit = commit.Value, Trimmed = disk.Before.Index.Value, Entries = ViewsOf(stored) };
        }

        var status = core.Status();
        var config = status.Config;
        return view with
        {
            Role = status.Role != RaftRole.Follower || config.IsVoter(member.Id) ? RaftStatus.NameOf(status.Role)
                : config.IsLearner(member.Id) ? "learner"
                : "non-member",
            IsPaused = member.IsPaused,
            Timer = status.TicksToElection,
            Votes = status.Role is RaftRole.Candidate or RaftRole.PreCandidate ? status.VotesGranted : null,
            IsVoteUnsynced = hard != disk.DurableHardState,
            Commit = core.Commit.Value,
            Trimmed = core.Log.Before.Index.Value,
            Entries = ViewsOf(TailOf(core)),
            Value = _clients.ValueAt(core),
            Voters = NamesOf(config.Voters),
            Outgoing = NamesOf(config.OutgoingVoters),
            Learners = NamesOf(config.Learners),
            Followers =
            [
                .. status.Followers.Select(peer => new FollowerView(
                    $"{peer.Id}", peer.Match.Value, peer.Next.Value, $"{peer.State}".ToLowerInvariant())),
            ],
        };

        EntryView[] ViewsOf(IEnumerable<EntryHeader> entries) =>
        [
            .. entries.Select(entry => new EntryView(
                entry.Id.Index.Value, entry.Id.Term.Value, _clients.LabelOf(entry), disk.IsDurable(entry))),
        ];
    }

    private static IEnumerable<EntryHeader> TailOf(RaftCore core)
    {
        var count = (int)Math.Min(EntriesShown, core.LastIndex.Value - core.Log.Before.Index.Value);
        return Enumerable.Range((int)core.LastIndex.Value - count + 1, count)
            .Select(index => core.HeaderAt(new LogIndex((ulong)index)));
    }

    private static string[] NamesOf(ReadOnlySpan<NodeId> ids) => [.. ids.ToArray().Select(id => $"{id}")];
}
