using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Stops the leader at every step of a membership change. The change must be atomic and its reported outcome correct.
/// Runs are deterministic, so a first run without faults identifies the steps.
/// </summary>
public sealed class MemberStopTests
{
    private const int StopsMax = 40;

    public static TheoryData<string> Changes =>
        new("add", "announce", "promote", "replace", "succeed", "remove", "leave", "move");

    [Theory]
    [MemberData(nameof(Changes))]
    [Trait("Tier", "Simulator")]
    public void Membership_change_is_atomic_no_matter_when_the_leader_stops(string kind)
    {
        var steps = Run.Undisturbed(kind);
        var phases = new SortedSet<string>(StringComparer.Ordinal);

        // Test two cases. If the change is requested at the leader, the result is lost when the leader stops. If it is
        // requested at a follower, the follower must still report a result.
        foreach (var asksLeader in new[] { true, false })
        {
            foreach (var step in Picked(steps))
            {
                using var run = new Run(kind, asksLeader);
                phases.Add(run.StopAt(step));
                run.Check($"{kind}, leader stopped at step {step}, asked of the {(asksLeader ? "leader" : "other")}");
            }
        }

        Assert.Contains("asked", phases);
        Assert.Contains("appended", phases);
        Assert.Contains("done", phases);
        Assert.Equal(kind is not "announce" and not "move", phases.Contains("joint"));
    }

    private static IEnumerable<int> Picked(List<int> steps)
    {
        var stride = Math.Max(1, steps.Count / StopsMax);
        return steps.Where((_, i) => i % stride == 0);
    }

    /// <summary>
    /// Runs one membership change in a cluster with a learner, a spare node, and enough voters to survive one failure.
    /// </summary>
    private sealed class Run : IDisposable
    {
        private readonly int _voters;
        private readonly TestCluster _cluster;
        private readonly string _kind;
        private readonly TestNode _leader;
        private readonly TestNode _asked;
        private readonly TestNode _other;
        private readonly TestNode _learner;
        private readonly TestNode _spare;
        private readonly MemberChange _change;
        private readonly List<string> _written = [];
        private Told _told = new();

        public Run(string kind, bool asksLeader)
        {
            _kind = kind;

            // A removal needs four voters. Starting with three would leave two, and stopping the leader would then lose
            // the quorum.
            _voters = kind == "remove" ? 4 : 3;
            _cluster = TestCluster.OfList(_voters);
            _leader = _cluster.UntilLed();
            (_learner, _spare) = (_cluster.Add(6), _cluster.Add(7));
            _learner.StartUnconfigured();
            _spare.StartUnconfigured();
            _cluster.MustChange(_leader, new MemberChange.Add("n6", [_learner.Url], StaysLearner: true));
            _cluster.UntilSettled();
            Assert.True(_leader.Leads);
            _asked = asksLeader ? _leader : _cluster.Follower;
            _other = _cluster.Others(_leader).First(node => node != _cluster.Follower);
            for (var i = 0; i < 3; i++)
            {
                _written.Add($"k{i}");
                _cluster.Write(_asked, _written[^1]);
            }

            _cluster.Tick(200);
            _change = ChangeOf(kind);
        }

        /// <summary>
        /// Runs the change without faults to find the steps worth stopping the leader at: each step that changes the
        /// leader's Raft state or completes the request, and the two steps after it.
        /// </summary>
        public static List<int> Undisturbed(string kind)
        {
            using var run = new Run(kind, asksLeader: true);
            var (steps, seen, count) = (new List<int>(), "", 0);
            run._cluster.PumpUnits = 1;
            run._cluster.Pumped = () =>
            {
                var raft = run._leader.Member.Core.Status();
                var state = $"{raft.Last} {raft.Commit} {raft.Applied} {raft.Role} {run._told.IsTold}";
                if (state != seen)
                {
                    seen = state;
                    steps.AddRange([count, count + 1, count + 2]);
                }

                count++;
            };
            run._told = run._asked.Change(run._change);
            run._cluster.Until(() => run._told.IsTold);
            run._cluster.UntilSettled();
            run._cluster.Tick(50);
            Assert.True(run._told.Outcome.IsDone, $"{kind}: {run._told.Outcome}");
            Assert.Equal("done", run.Phase(run._cluster.Leader.Member.Core.Config));
            return [.. steps.Distinct()];
        }

        /// <summary>
        /// Requests the membership change and stops the leader at the given step. Returns the phase that the change had
        /// reached on the leader, such as "appended" or "joint".
        /// </summary>
        public string StopAt(int step)
        {
            var (count, phase) = (0, "");
            _cluster.PumpUnits = 1;
            _cluster.Pumped = () =>
            {
                if (count++ == step)
                {
                    var core = _leader.Member.Core;
                    phase = core.Config.Config.IsJoint ? "joint" : core.IsChanging ? "appended" : Phase(core.Config);
                    _leader.Stop();
                }
            };
            _told = _asked.Change(_change);
            for (var tick = 0; phase.Length == 0; tick++)
            {
                Assert.True(tick < 1000, $"there is no step {step}");
                _cluster.Tick();
            }

            _cluster.Pumped = static () => { };
            return phase;
        }

        /// <summary>
        /// Checks that the cluster accepts writes without the stopped leader, and converges after that member restarts.
        /// </summary>
        public void Check(string what)
        {
            var leader = _cluster.UntilSettled();
            _cluster.Write(leader, "after");
            _cluster.Until(() => _told.IsTold);
            _cluster.Tick(300);
            _leader.Start();
            _cluster.Tick(300);
            leader = _cluster.UntilSettled();

            var isDone = IsDone(leader.Member.Raft.Config);
            Assert.True(isDone || IsAsBefore(leader.Member.Raft.Config), $"{what}: {leader.Member.Raft.Config}");
            Assert.Equal(1, _told.Times);
            var outcome = _told.Outcome;
            Assert.True(outcome.Kind != OutcomeKind.Done || isDone, $"{what}: {outcome}");
            Assert.True(outcome.Kind != OutcomeKind.NotDone || !isDone, $"{what}: {outcome}");
            foreach (var node in _cluster.Running.Where(node => leader.Member.Raft.Config.Contains(node.Member.Self)))
            {
                Assert.All([.. _written, "after"], key => Assert.True(node.Holds(key), $"{what}: {key} at {node}"));
            }

            // If the membership change did not take effect, retrying it at the new leader must succeed.
            if (!isDone && leader.Member.Self != _leader.Member.Self)
            {
                _cluster.MustChange(leader, _change);
            }
        }

        public void Dispose() => _cluster.Dispose();

        private MemberChange ChangeOf(string kind) => kind switch
        {
            "add" => new MemberChange.Add("n7", [_spare.Url], StaysLearner: false),
            "announce" => new MemberChange.Announce(["http://later:1"], StaysLearner: false),
            "promote" => new MemberChange.Promote(_learner.Member.Self),
            "replace" => new MemberChange.Replace(_other.Member.Self, "n7", [_spare.Url]),
            "succeed" => new MemberChange.Replace(_leader.Member.Self, "n7", [_spare.Url]),
            "remove" => new MemberChange.Remove(_other.Member.Self),
            "leave" => new MemberChange.Remove(_leader.Member.Self),
            "move" => new MemberChange.Update(_learner.Member.Self, [Moved()]),
            _ => throw new ArgumentException(kind, nameof(kind)),
        };

        private string Moved()
        {
            _learner.Stop();
            _learner.Url = "http://moved:2380";
            _learner.Start();
            _cluster.Tick(100);
            return _learner.Url;
        }

        private string Phase(ConfigEntry entry) => IsDone(entry.Config) ? "done"
            : IsAsBefore(entry.Config) ? "asked"
            : "between";

        private bool IsDone(ClusterConfig config)
        {
            var roster = Roster.Of(config);
            var spare = roster.Members.FirstOrDefault(member => member.PeerUrls.Contains(_spare.Url));
            return !config.IsJoint && _kind switch
            {
                "add" => spare is not null && config.IsVoter(spare.Id),
                "announce" => roster.Members.Any(member => member.IsAnnounced),
                "promote" => config.Voters.Length == _voters + 1,
                "replace" or "succeed" =>
                    spare is not null && config.IsVoter(spare.Id) && config.Voters.Length == _voters,
                "move" => roster.Members.Any(member => member.PeerUrls.Contains("http://moved:2380")),
                _ => config.Voters.Length == _voters - 1 && roster.Members.Count == _voters,
            };
        }

        private bool IsAsBefore(ClusterConfig config)
        {
            var roster = Roster.Of(config);
            return !config.IsJoint && config.Voters.Length == _voters && config.Learners.Length == 1
                && roster.Members.Count == _voters + 1
                && !roster.Members.Any(member => member.PeerUrls.Contains(_spare.Url))
                && roster.Members.All(member => member.PeerUrls[0] != "http://moved:2380")
                && roster.Removed.Count == 0;
        }
    }
}
