using Quorate.Raft;
using static Shared.ScenarioSyntax;

namespace Shared;

/// <summary>
/// A cluster of real Raft cores that is driven by commands; docs/raft/scenarios.md lists them. Disks, apply and the
/// network advance only on those commands, so the same commands always give the same run.
/// </summary>
/// <remarks>
/// The commands are untrusted. One that is invalid or exceeds a limit throws <see cref="ScenarioException"/>.
/// </remarks>
internal sealed partial class Scenario
{
    /// <summary>The newest <see cref="Version"/>.</summary>
    public const int LatestVersion = 2;

    private const int MembersMax = 7;
    private const int NumberMax = 100_000;

    // A step is one input to a member, or one message moved.
    private const int StepsMax = 200_000;

    // An entry is checked again after every later command, so it costs more than a step.
    private const int StepsPerEntry = 25;

    private readonly List<string> _output = [];
    private readonly SafetyChecker _safety;
    private SimulatedMember[] _members = [];
    private ulong _reads;
    private int _steps;

    public Scenario() => _safety = new SafetyChecker(violation =>
    {
        if (Violations.TrueForAll(known => known.Property != violation.Property))
        {
            Violations.Add(violation);
            _output.Add($"  {violation.Property} is violated: {violation.Evidence}");
        }
    });

    /// <summary>The event types reported so far, even by commands whose output was suppressed.</summary>
    public SortedSet<string> Marks { get; } = new(StringComparer.Ordinal);

    /// <summary>The first violation of each safety property.</summary>
    public List<SafetyViolation> Violations { get; } = [];

    public IReadOnlyList<SimulatedMember> Members => _members;

    public SimulatedNetwork Network { get; } = new();

    /// <summary>The shortest election timeout.</summary>
    public int ElectionTicks { get; private set; }

    /// <summary>
    /// The version of the commands' rules. A command changes its effect only in a new version, so that saved runs
    /// replay as they were recorded.
    /// </summary>
    public int Version { get; private set; }

    public bool HasRandomTimeouts { get; private set; }

    public Action<SimulatedMember, ScenarioEvent> OnEvent { get; set; } = static (_, _) => { };

    /// <summary>Runs one command, and returns its output unless the command starts with <c>-</c>.</summary>
    public IEnumerable<string> Execute(string line)
    {
        var (verb, words) = Parse(line);
        if ((verb == "cluster") != (_members.Length == 0))
        {
            throw new ScenarioException("a scenario starts with 'cluster', and has only one");
        }

        _output.Clear();
        Run(verb, words);
        Check();
        return line.StartsWith('-') ? [] : [.. _output];
    }

    /// <summary>The members that a word selects: <c>2</c>, <c>1,2</c> or <c>*</c>.</summary>
    public SimulatedMember[] Select(string word) => word == "*" ? _members : [.. word.Split(',').Select(Member)];

    private void Run(string verb, string[] words)
    {
        switch (verb)
        {
            case "cluster":
                MakeCluster(words);
                break;
            case "log":
                Spend(StepsPerEntry * words.Length);
                StoppedDisk(Member(words[0])).Extend([.. words[1..].Select(word => (ulong)Number(word, 1, NumberMax))]);
                break;
            case "hard":
                StoppedDisk(Member(words[0])).SetHardState(new HardState(
                    new Term((ulong)Number(words[1], 0, NumberMax)),
                    words[2] == "0" ? NodeId.None : Member(words[2]).Id));
                break;
            case "start" or "restart":
                ForEach(words[0], Start);
                break;
            case "pause" or "resume":
                ForEach(words[0], member => member.Do(_ => member.IsPaused = verb == "pause"));
                break;
            case "disk":
                ForEach(words[0], member => member.Disk.SetMode(Enum.Parse<DiskMode>(words[1], ignoreCase: true)));
                break;
            case "run":
                RunClock(Number(words[0], 1, TicksMax));
                break;
            case "timeout":
                ForEach(words[0], TimeOut);
                break;
            case "tick":
                Tick(words[0], Count(words, otherwise: 1));
                break;
            case "propose":
                Propose(Member(words[0]), Count(words, otherwise: 1));
                break;
            case "read":
                Read(Member(words[0]), words.Length > 1 ? words[1] : "consistent");
                break;
            case "persist":
                ForEach(words[0], member => Persist(member, Count(words, otherwise: int.MaxValue)));
                break;
            case "sync":
                ForEach(words[0], Sync);
                break;
            case "tell":
                Notify(Member(words[0]));
                break;
            case "durable":
                ForEach(words[0], member => _output.Add(DurableText(member.Id, member.Running.Writes)));
                break;
            case "apply":
                ForEach(words[0], Apply);
                break;
            case "deliver" or "drop" or "duplicate" or "delay":
                Move(verb, words);
                break;
            case "reorder":
                Network.Packets.Reverse();
                break;
            case "settle":
                Settle(words.Length > 0 ? words[0] : "*");
                break;
            case "messages":
                _output.AddRange(Network.Packets.Select(TextOf));
                break;
            case "held":
                ForEach(words[0], member => _output.AddRange(member.Disk.Held.Select(MessageText.Of)));
                break;
            case "cut" or "heal":
                Network.SetLinks(words, isCut: verb == "cut", _members.Length);
                break;
            case "crash":
                ForEach(words[0], member => member.Crash());
                break;
            case "lose":
                ForEach(words[0], member => StoppedDisk(member).LoseLog());
                break;
            case "snapshot":
                ForEach(words[0], member => _output.Add(
                    $"  {member.Id} {member.TakeSnapshot(keep: 0, sparesCatchingUp: words is [_, "spare"])}"));
                break;
            case "stream":
                Stream(Member(words[0]), succeeded: words.Length == 1);
                break;
            case "config":
                Change(Member(words[0]), words[1..]);
                break;
            case "transfer":
                Member(words[0]).Do(core => PrintRejection(core, core.TransferLeadership(
                    words.Length > 1 ? Member(words[1]).Id : NodeId.None)));
                break;
            case "elect":
                Elect(Member(words[0]), words.Length > 1 ? words[1] : "*");
                break;
            case "force":
                Member(words[0]).Do(core => PrintRejection(core, core.ForceElection()));
                break;
            case "rangegone":
                Member(words[0]).Do(core => core.RangeGone(Member(words[1]).Id));
                break;
            case "gone":
                ForEach(words[0], member => member.Do(core => core.LeaderGone(core.HardState.Term)));
                break;
            case "noroom":
                RefuseForward(Member(words[0]));
                break;
            case "back":
                Member(words[0]).Do(core => core.PeerWentBack(Member(words[1]).Id));
                break;
            case "returned":
                Member(words[0]).Do(core => core.PeerReturned(Member(words[1]).Id));
                break;
            case "far":
                Member(words[0]).Do(core => core.LineMeasured(Member(words[1]).Id, isLong: true));
                break;
            case "removed":
                ForEach(words[0], member => member.Do(core => core.ToldRemoved()));
                break;
            case "status":
                ForEach(words.Length > 0 ? words[0] : "*", member => _output.Add($"{member.Running.Status()}"));
                break;
        }
    }

    private void MakeCluster(string[] words)
    {
        var settings = Settings(
            words, "voters", "learners", "spare", "election", "heartbeat", "haste", "stagger", "seed", "append-bytes",
            "unpersisted-bytes", "reads", "version");
        Version = Setting("version", 1, 1, LatestVersion);
        var voters = Setting("voters", 3, 1, MembersMax);
        var members = voters + Setting("learners", 0, 0, MembersMax - voters);
        var all = members + Setting("spare", 0, 0, MembersMax - members);
        var ids = Enumerable.Range(1, all).Select(id => new NodeId((ulong)id)).ToArray();
        var config = new ClusterConfig(ids[..voters], learners: ids[voters..members]);
        var seed = (ulong)Setting("seed", Version == 1 ? 0 : 1, 0, int.MaxValue);
        HasRandomTimeouts = seed != 0;
        ElectionTicks = Setting("election", 10, 2, 1000);
        _members = [.. ids.Select((id, at) => MakeMember(OptionsOf(id), at < members ? config : null, seed))];

        RaftOptions OptionsOf(NodeId id) => new()
        {
            Self = id,
            ElectionTicks = ElectionTicks,
            HeartbeatTicks = Setting("heartbeat", Math.Min(3, ElectionTicks - 1), 1, ElectionTicks - 1),
            HastensFirstElection = Setting("haste", 0, 0, 1) == 1,
            StaggersElections = Setting("stagger", 0, 0, 1) == 1,
            AppendBytes = Setting("append-bytes", 64 * 1024, 1, 1024 * 1024),
            UnpersistedBytesMax = Setting("unpersisted-bytes", 16 * 1024 * 1024, 1, int.MaxValue),
            PendingReadsMax = Setting("reads", 100, 1, NumberMax),
        };

        int Setting(string name, int otherwise, int min, int max) =>
            settings.TryGetValue(name, out var value) ? Number(value, min, max, $"a value for {name}") : otherwise;
    }

    private SimulatedMember MakeMember(RaftOptions options, ClusterConfig? config, ulong seed)
    {
        var id = options.Self;
        var disk = new SimulatedDisk();
        if (config is not null)
        {
            var first = new EntryId(new Term(1), new LogIndex(1));
            disk.Format(
                new HardState(first.Term, NodeId.None),
                [new EntryHeader(first, EntryKind.ConfigChange, ProposalId.None, 80)],
                [new ConfigEntry(first.Index, config)]);
        }

        var member = new SimulatedMember(
            options, seed == 0 ? new NoJitter() : new SeededRandom(seed ^ (id.Value << 40)), disk);
        member.OnWrite = write => _output.Add($"  {id} {WriteText(write)}");
        member.OnFact = fact =>
        {
            Marks.Add(fact.GetType().Name);
            _output.Add($"  {id} {fact}");
            OnEvent(member, new ScenarioEvent.Reported(fact));
        };
        member.OnApply = header =>
        {
            Spend(1);
            _output.Add($"  {id} apply {header.Id}{(header.Proposal == ProposalId.None ? "" : $" {header.Proposal}")}");
            _safety.OnApply(member, header);
            OnEvent(member, new ScenarioEvent.Applied(header));
        };
        member.OnInstall = metadata =>
        {
            _output.Add($"  {id} swaps to {metadata}");
            _safety.OnInstall(member, metadata);
        };
        return member;
    }

    private static string WriteText(LogWrite write) =>
        $"{write.Id}{(write.HardStateChanged ? $" {write.HardState}" : "")}"
        + (write.Install is { } install ? $" install {install.Last}{(write.KeepSuffix ? " keep suffix" : "")}" : "")
        + (write.Entries.IsEmpty ? "" : $" entries {write.Entries}");

    private static string DurableText(NodeId id, WritesInFlight writes) =>
        $"  {id} durable up to {writes.Persisted}, told of {writes.Acknowledged}";

    private static int Count(string[] words, int otherwise) =>
        words.Length > 1 ? Number(words[1], 1, NumberMax) : otherwise;

    private static SimulatedDisk StoppedDisk(SimulatedMember member) =>
        member.IsUp ? throw new ScenarioException($"{member.Id} must be stopped for this command") : member.Disk;

    private SimulatedMember Member(string word) => _members[Node(word, _members.Length) - 1];

    private void Spend(int steps)
    {
        _steps += steps;
        if (_steps > StepsMax)
        {
            throw new ScenarioException($"the scenario needs more than {StepsMax} steps");
        }
    }

    private void ForEach(string word, Action<SimulatedMember> act)
    {
        foreach (var member in Select(word))
        {
            act(member);
            Fetch(member);
        }
    }

    private static void Start(SimulatedMember member)
    {
        if (member.IsUp)
        {
            member.Crash();
        }

        try
        {
            member.Start();
        }
        catch (ArgumentException e)
        {
            throw new ScenarioException($"{member.Id} cannot start from its disk: {e.Message}");
        }
    }

    private void Propose(SimulatedMember member, int count)
    {
        Spend(StepsPerEntry * count);
        ProposalHeader[] proposals = [.. Enumerable.Range(0, count).Select(_ => member.NextProposal())];
        Array.ForEach(proposals, proposal => OnEvent(member, new ScenarioEvent.WriteAsked(proposal.Id)));
        if (member.Propose(proposals).Refused is { } why)
        {
            _output.Add($"  {member.Id} refused: {why}");
            Array.ForEach(proposals, proposal => OnEvent(member, new ScenarioEvent.WriteRejected(proposal.Id)));
        }
    }

    // Makes the member reject the next batch of proposals forwarded to it, as if its queue were full.
    private void RefuseForward(SimulatedMember member)
    {
        string[] filters = [$"*->{member.Id}", nameof(Message.ForwardedProposals)];
        var packet = Network.Select(filters, _members.Length).FirstOrDefault()
            ?? throw new ScenarioException($"no proposal is being forwarded to {member.Id}");
        Network.Packets.Remove(packet);
        _output.Add($"{TextOf(packet)} (no room)");
        member.Do(core => core.RefuseForwards((Message.ForwardedProposals)packet.Message));
    }

    private void Change(SimulatedMember member, string[] words)
    {
        var settings = Settings(words, "voters", "learners", "force");
        var (voters, learners) = (Ids("voters"), Ids("learners"));
        if (voters.Union(learners).Count() < voters.Length + learners.Length)
        {
            throw new ScenarioException("a node is listed twice");
        }

        var proposal = member.NextProposal().Id;
        member.Do(core =>
        {
            var target = new ClusterConfig(voters, learners: learners);
            var outcome = core.ProposeConfig(proposal, target, force: settings.ContainsKey("force"));
            _safety.OnChange(core, outcome);
            if (outcome.Refused is { } why)
            {
                _output.Add($"  {member.Id} refused: {why}");
                OnEvent(member, new ScenarioEvent.ChangeRejected(why));
            }
        });

        NodeId[] Ids(string name) =>
        [
            .. settings.GetValueOrDefault(name, "").Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(word => new NodeId((ulong)Node(word, MembersMax))),
        ];
    }

    private void PrintRejection(RaftCore core, TransferRefusal? refused)
    {
        if (refused is { } why)
        {
            _output.Add($"  {core.Self} refused: {why}");
        }
    }

    // As on a real node, only a stale read bypasses the core. Version 1 has raftdb's default level instead, at which a
    // node responds if it believes that it is the leader.
    private void Read(SimulatedMember member, string level)
    {
        var (id, core) = (new ReadId(++_reads), member.Running);
        var isLinearizable = level == "consistent" || (level == "default" && Version > 1);
        OnEvent(member, new ScenarioEvent.ReadAsked(id, level, isLinearizable));
        if (isLinearizable)
        {
            _safety.OnReadAsked(id);
            member.Do(core => core.ReadIndex(id));
            return;
        }

        var isAllowed = Version > 1 ? member.IsConfigured : level == "stale" || core.Role is RoleState.Leader;
        PrintRead(member, new ReadAnswer(id, core.AppliedIndex, isAllowed ? null : RefusalReason.NotLeader));
    }

    private void PrintRead(SimulatedMember member, ReadAnswer answer)
    {
        _output.Add($"  {member.Id} read {answer.Id.Value}: {MessageText.Answer(answer.Index, answer.Refused)}");
        OnEvent(member, new ScenarioEvent.ReadAnswered(answer));
    }

    private static void Notify(SimulatedMember member)
    {
        if (member.SyncedCount == 0)
        {
            throw new ScenarioException($"{member.Id} has no synced write to report; use 'sync' first");
        }

        member.Tell();
    }

    private static void Persist(SimulatedMember member, int count)
    {
        while (member.Disk.PendingCount > 0 && count-- > 0)
        {
            member.Persist();
        }
    }

    private static void Apply(SimulatedMember member)
    {
        while (member.ApplyCount > 0)
        {
            member.Apply();
        }
    }

    // Runs until the network and these members' disks and apply queues are idle.
    private void Settle(string who)
    {
        var isBusy = true;
        while (isBusy)
        {
            isBusy = Network.Packets.Count > 0;
            ForEach(who, member =>
            {
                isBusy |= member.Disk.PendingCount > 0 || member.ApplyCount > 0;
                Persist(member, int.MaxValue);
                Apply(member);
            });
            Move("deliver", ["*->*"]);
        }
    }

    private static void Sync(SimulatedMember member)
    {
        while (member.Disk.PendingCount > 0)
        {
            member.Sync();
        }
    }

    private void Fetch(SimulatedMember member)
    {
        Spend(1);
        member.Outbox.ForEach(message => Network.Send(message, Now));
        member.Outbox.Clear();
        foreach (var answer in member.Reads)
        {
            _safety.OnReadAnswered(member, answer);
            PrintRead(member, answer);
        }

        member.Reads.Clear();
        foreach (var rejected in member.Refused)
        {
            _output.Add($"  {member.Id} not done: {rejected}");
            OnEvent(member, new ScenarioEvent.WriteRejected(rejected));
        }

        member.Refused.Clear();
        if (member.Core is { } core)
        {
            RaftInvariants.Check(core);
            _safety.CheckLeader(core);
        }
    }

    // Runs after every command and every tick of the clock. An observer's work grows with the same sizes.
    private void Check()
    {
        Array.ForEach(_members, Fetch);
        Spend(Network.Packets.Count);
        foreach (var core in _members.Select(member => member.Core).OfType<RaftCore>())
        {
            Spend((int)(core.LastIndex.Value - core.Log.Before.Index.Value) / StepsPerEntry);
            _safety.CheckLog(core);
        }
    }
}
