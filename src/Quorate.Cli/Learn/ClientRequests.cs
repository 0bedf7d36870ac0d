using Quorate.Raft;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary>
/// The clients of the lab, and the state machine that they use: one variable, x. The core stores no payloads, so the
/// values are kept here. Each write sets x to the next letter.
/// </summary>
internal sealed class ClientRequests(Scenario scenario, Action<LabEvent> report)
{
    private const int RequestsShown = 4;
    private const int TimeoutTicks = 150;

    private readonly List<Request> _all = [];
    private readonly List<Request> _waiting = [];
    private readonly Dictionary<ProposalId, Request> _writes = [];
    private readonly Dictionary<ReadId, Request> _reads = [];
    private readonly Dictionary<EntryId, string> _configLabels = [];

    // For each entry that was applied anywhere, the write that gave x its value at that point.
    private readonly Dictionary<EntryId, Request?> _writeAt = [];
    private Request? _newestAcknowledged;

    public RequestView[] Latest => [.. _all.TakeLast(RequestsShown).Select(request => request.View)];

    /// <summary>What an entry contains, in a word.</summary>
    public string LabelOf(EntryHeader entry) => entry.Kind switch
    {
        EntryKind.Noop => "no-op",
        EntryKind.ConfigChange => _configLabels.GetValueOrDefault(entry.Id, "config"),
        _ => _writes.GetValueOrDefault(entry.Proposal)?.Value ?? "",
    };

    public bool WasApplied(EntryHeader entry) => _writeAt.ContainsKey(entry.Id);

    public string? ValueAt(RaftCore core) => WriteAt(core, core.AppliedIndex)?.Value;

    public void OnEvent(SimulatedMember member, ScenarioEvent happened)
    {
        switch (happened)
        {
            case ScenarioEvent.WriteAsked(var id):
                var value = $"{(char)('A' + (_writes.Count % 26))}{(_writes.Count < 26 ? "" : _writes.Count / 26)}";
                _writes[id] = Begin(member, $"Write x={value} at {member.Id}", value, read: null);
                report(new(
                    "client", $"A client writes x={value} at {member.Id}.",
                    "Only a leader appends writes; a follower forwards them. The client waits for the commit.",
                    "Propose", "forwarding"));
                break;
            case ScenarioEvent.ReadAsked read:
                _reads[read.Id] = Begin(member, $"Read at {member.Id} ({read.Level})", value: null, read);
                report(new(
                    "client", $"A client reads x at {member.Id} with level={read.Level}.", WhyOf(read), MethodOf(read),
                    "read-index"));
                break;
            case ScenarioEvent.WriteRejected(var id):
                Fail(_writes[id], "The write reached no leader that could accept it. The client can safely retry.");
                break;
            case ScenarioEvent.ReadAnswered({ Refused: not null } answer):
                Fail(_reads[answer.Id], member.IsConfigured
                    ? "The node could not get a leader's confirmation, so it returns no value."
                    : "The node is not a member of a cluster yet.");
                break;
            case ScenarioEvent.ReadAnswered(var answer):
                _reads[answer.Id].Index = answer.Index;
                break;
            case ScenarioEvent.Applied(var entry):
                OnApplied(member, entry);
                break;
            case ScenarioEvent.Reported(RaftFact.ConfigInForce)
                when member.Running is { Role: RoleState.Leader, Log.Configs: [.., var old, var next] } leader:
                _configLabels[leader.Log.IdAt(next.Index)] = next.Config.IsJoint ? "joint"
                    : next.Config.Learners.Length > old.Config.Learners.Length ? "learner" : "config";
                break;
            case ScenarioEvent.Reported(RaftFact.SnapshotInstalled):
                // The snapshot may contain a waiting write, so this node can no longer tell that it failed.
                _waiting.FindAll(request => request.Core == member.Core).ForEach(request => request.LedTerm = null);
                break;
        }
    }

    /// <summary>Completes the requests that no longer have to wait. Call it after every command and tick.</summary>
    public void Update()
    {
        foreach (var request in _waiting.Where(request => request.IsWaiting))
        {
            var core = request.Core;
            if (request.Member.Core != core || scenario.Now - request.AskedAt >= TimeoutTicks)
            {
                End(request, "unknown", "no response", new(
                    "fault", $"{request.View.Text}: the client gets no response.",
                    "The node crashed, or the request timed out. Such a write may still be committed later.",
                    null, "forwarding"));
            }
            else if (request.Read is not null && request.Index <= core.AppliedIndex)
            {
                Respond(request, WriteAt(core, core.AppliedIndex));
            }
        }

        _waiting.RemoveAll(request => !request.IsWaiting);
    }

    private static string? MethodOf(ScenarioEvent.ReadAsked? read) => read switch
    {
        null => "Propose",
        { IsLinearizable: true } => "ReadIndex",
        _ => null,
    };

    private static string WhyOf(ScenarioEvent.ReadAsked read) => read switch
    {
        { IsLinearizable: true } => "The node responds only after a majority has confirmed who the leader is.",
        { Level: "stale" } => "Any node responds from its own state, without asking another.",
        _ => "In raftdb, a node responds from its own state if it believes that it is the leader.",
    };

    private Request Begin(SimulatedMember member, string text, string? value, ScenarioEvent.ReadAsked? read)
    {
        var core = member.Running;
        var request = new Request(member, core, scenario.Now, value, read, _newestAcknowledged)
        {
            View = new($"{member.Id}", text, "waiting", "waiting"),
        };
        _all.Add(request);
        _waiting.Add(request);
        return request;
    }

    private Request? WriteAt(RaftCore core, LogIndex index) =>
        _writeAt.GetValueOrDefault(index < core.First ? core.Log.Before : core.Log.IdAt(index));

    private void OnApplied(SimulatedMember member, EntryHeader entry)
    {
        var write = _writes.GetValueOrDefault(entry.Proposal);
        if (_writeAt.TryAdd(entry.Id, write ?? WriteAt(member.Running, entry.Id.Index.Previous)))
        {
            write?.Order = _writeAt.Count;
        }

        if (write is { IsWaiting: true } && write.Core == member.Core)
        {
            _newestAcknowledged = _newestAcknowledged?.Order > write.Order ? _newestAcknowledged : write;
            End(write, "done", "succeeded", new(
                "commit", $"{member.Id} tells the client that x={write.Value} succeeded.",
                "The entry is committed, and this node has applied it.", "Applied", "forwarding"));
        }

        // A no-op starts a term. Terms never decrease along a log, so no write of an earlier term can follow it.
        if (entry.Kind == EntryKind.Noop)
        {
            _waiting.FindAll(one => one.Core == member.Core && one.LedTerm < entry.Id.Term).ForEach(lost =>
                Fail(lost, "A later leader has committed other entries in its place, so it can never be applied."));
        }
    }

    private void Respond(Request read, Request? write)
    {
        var value = write is null ? "no value" : $"x={write.Value}";
        var missed = read.NewestAcknowledged?.Order > (write?.Order ?? 0) ? read.NewestAcknowledged : null;
        End(read, missed is null ? "done" : "stale", missed is null ? value : $"{value}, stale", new(
            missed is null ? "commit" : "fault",
            $"{read.Member.Id} returns {value}{(missed is null ? "" : ", which is stale")}.",
            missed is null
                ? "No newer write had been acknowledged when the read began."
                : $"A client had already been told that x={missed.Value} succeeded.",
            MethodOf(read.Read), "read-index"));
    }

    private void Fail(Request request, string why) => End(request, "failed", "failed", new(
        "fault",
        $"{request.Member.Id} tells the client that {(request.Value is null ? "the read" : $"x={request.Value}")} "
        + "failed.",
        why, MethodOf(request.Read), request.Read is null ? "forwarding" : "read-index"));

    private void End(Request request, string status, string outcome, LabEvent explanation)
    {
        if (request.IsWaiting)
        {
            request.View = request.View with { Status = status, Outcome = outcome };
            report(explanation);
        }
    }

    /// <summary>A write, which has a value, or a read, which has a level.</summary>
    private sealed record Request(
        SimulatedMember Member, RaftCore Core, int AskedAt, string? Value, ScenarioEvent.ReadAsked? Read,
        Request? NewestAcknowledged)
    {
        public required RequestView View { get; set; }

        public bool IsWaiting => View.Status == "waiting";

        /// <summary>For a write that went directly to a leader, that leader's term.</summary>
        public Term? LedTerm { get; set; } = Value is not null && Core.Role is RoleState.Leader ? Core.Term : null;

        /// <summary>For a read, the index that must be applied first.</summary>
        public LogIndex? Index { get; set; }

        /// <summary>For a write, a number that grows with the time at which it was first applied.</summary>
        public int Order { get; set; }
    }
}
