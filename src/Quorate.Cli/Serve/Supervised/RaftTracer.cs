using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Cli.Serve.Supervised;

/// <summary>Turns a node's Raft activity into trace lines, at a rate that does not depend on the load.</summary>
/// <param name="name">The node's name.</param>
/// <param name="time">The clock for sampling.</param>
/// <param name="write">Receives the lines, on any thread. It must not block.</param>
internal sealed class RaftTracer(string name, TimeProvider time, Action<TraceLine> write) : IRaftObserver
{
    private const int TailEntries = 16;
    private const int SamplesPerSecond = 3;
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private readonly MessageSampler<(NodeId, string, bool?)> _messages = new(time);
    private readonly MessageSampler<Type> _facts = new(time);
    private readonly RaftNarrator _narrator = new(name);
    private volatile Roster _roster = Roster.Empty;
    private ClusterConfig? _config;
    private (EntryId Last, LogIndex Commit) _traced;
    private long _tracedAt;
    private double _committedAt;

    public void OnSend(Message message, bool isSent)
    {
        (string? Kind, bool? Granted) sent = message switch
        {
            Message.PreVoteRequest => ("pre-vote", null),
            Message.PreVoteResponse response => ("pre-vote", response.Granted),
            Message.VoteRequest => ("vote", null),
            Message.VoteResponse response => ("vote", response.Granted),
            Message.AppendRequest => ("append", null),
            Message.AppendResponse response => ("append", response.Accepted),
            Message.HeartbeatRequest => ("heartbeat", null),
            Message.HeartbeatResponse => ("heartbeat", true),
            Message.CommitNews => ("commit", null),
            Message.SnapshotRequest => ("snapshot", null),
            Message.SnapshotResponse response => ("snapshot", response.Wanted),
            Message.ForwardedProposals => ("forward", null),
            Message.TimeoutNow => ("transfer", null),
            _ => default((string?, bool?)),
        };
        if (sent.Kind is not null)
        {
            TraceMessage(message.To, sent.Kind, message.Term, sent.Granted, isSent);
        }
    }

    public void OnSend(in AppendToSend append, bool isSent) =>
        TraceMessage(append.To, "append", append.Term, granted: null, isSent);

    public void OnFact(RaftFact fact, CoreView core)
    {
        if (fact is RaftFact.EntriesAppended or RaftFact.CommitAdvanced)
        {
            _committedAt = fact is RaftFact.CommitAdvanced ? TraceLine.Now : _committedAt;

            // Every write causes an append and a commit, so only a few of these events per second are traced. For
            // those, trace the node's state right away, to keep it in order with the traced Raft messages.
            if (_facts.Sample(fact.GetType(), SamplesPerSecond) > 0)
            {
                TraceState(core);
            }
        }
        else if (_narrator.Explain(fact, ReadConfig(core), NameOf) is { } explained)
        {
            TraceState(core);
            write(new TraceLine(name) { Event = explained });
        }
    }

    public void OnTurnEnded(CoreView core)
    {
        var interval = (core.Last, core.Commit) == _traced ? IdleInterval : ChangeInterval;
        if (_tracedAt == 0 || time.GetElapsedTime(_tracedAt) >= interval)
        {
            TraceState(core);
        }

        if (_narrator.HasCommits(core.Commit) && _facts.Sample(typeof(RaftNarrator), perSecondMax: 1) > 0)
        {
            // This summary of recent commits may be written up to a second late, so give it the time of the last
            // commit. Otherwise, commits made just before a fault could appear after that fault on the timeline.
            var commits = _narrator.ExplainCommits(core.Commit, ReadConfig(core));
            write(new TraceLine(name) { At = _committedAt, Event = commits });
        }
    }

    private void TraceMessage(NodeId to, string kind, Term term, bool? granted, bool isSent)
    {
        var count = _messages.Sample((to, kind, granted), kind == "heartbeat" ? 1 : SamplesPerSecond);
        if (count > 0)
        {
            write(new TraceLine(name) { Message = new(NameOf(to), kind, term.Value, granted, !isSent, count) });
        }
    }

    private void TraceState(CoreView core)
    {
        (_traced, _tracedAt) = ((core.Last, core.Commit), time.GetTimestamp());
        var (status, config) = (core.Status(), ReadConfig(core));
        var terms = new ulong[Math.Min(TailEntries, core.Last.Index.Value + 1 - core.First.Value)];
        for (var i = 0; i < terms.Length; i++)
        {
            terms[^(i + 1)] = core.HeaderAt(new LogIndex(core.Last.Index.Value - (ulong)i)).Id.Term.Value;
        }

        var role = status.Role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Candidate => "candidate",
            RaftRole.PreCandidate => "pre-candidate",
            _ when config.Learners.Contains(status.Self) => "learner",
            _ => _roster.Removed.Contains(status.Self) ? "removed" : "follower",
        };
        write(new TraceLine(name)
        {
            State = new(
                role, core.Term.Value, core.Leader == NodeId.None ? null : NameOf(core.Leader), core.Commit.Value,
                core.Last.Index.Value, terms, NamesOf(config.Voters), NamesOf(config.Learners)),
        });
    }

    private ClusterConfig ReadConfig(CoreView core)
    {
        var config = core.Config.Config;
        if (!ReferenceEquals(config, _config))
        {
            (_config, _roster) = (config, Roster.Of(config));
        }

        return config;
    }

    private string[] NamesOf(ReadOnlySpan<NodeId> ids) => Array.ConvertAll(ids.ToArray(), NameOf);

    private string NameOf(NodeId id) => _roster.Find(id) is { Name.Length: > 0 } member ? member.Name : $"{id}";
}
