using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests how <c>MemberChanger</c> validates a membership change and plans the new cluster configuration.
/// </summary>
public sealed class MemberChangerTests
{
    private const string Url4 = "http://127.0.0.1:4";
    private static readonly UInt128 Cluster = 42;
    private static readonly NodeId NewId = new(99);

    [Fact]
    public void Empty_node_joins_as_a_learner()
    {
        var plan = Changer().Plan(Add("n4"), Found(), NewId);

        Assert.True(plan.Target!.IsLearner(NewId));
        Assert.Equal(3, plan.Target.Voters.Length);
        var added = Roster.Of(plan.Target).Find(NewId)!;
        Assert.Equal(("n4", (UInt128)400), (added.Name, added.Directory));
        Assert.False(added.IsAnnounced);
    }

    [Fact]
    public void Added_node_keeps_its_own_name_if_the_add_request_has_no_name()
    {
        var plan = Changer().Plan(Add(""), Found(name: "itself"), NewId);

        Assert.Equal("itself", Roster.Of(plan.Target!).Find(NewId)!.Name);
    }

    public static TheoryData<string, ChangeRefusal, string> Newcomers => new()
    {
        { "data", ChangeRefusal.HasData, "already has data" },
        { "starting", ChangeRefusal.Busy, "is still starting" },
        { "removed", ChangeRefusal.HasData, "was removed from its cluster" },
        { "member", ChangeRefusal.OtherCluster, "belongs to a different cluster" },
        { "wiped", ChangeRefusal.OtherDirectory, "but has lost data" },
        { "former", ChangeRefusal.HasData, "is a former member of this cluster" },
    };

    [Theory]
    [MemberData(nameof(Newcomers))]
    public void Adding_a_node_in_a_state_that_cannot_join_is_rejected(string kind, ChangeRefusal why, string words)
    {
        var found = kind switch
        {
            "data" => Found(NodeState.AloneWithData, cluster: 7),
            "starting" => Found(NodeState.Starting, cluster: 7),
            "removed" => Found(NodeState.Removed, cluster: 7),
            "member" => Found(NodeState.Member, cluster: 7),
            "wiped" => Found(NodeState.Member, Cluster, member: 3),
            _ => Found(NodeState.Member, Cluster, member: 77),
        };

        var plan = Changer().Plan(Add("n4"), found, NewId);

        Assert.Equal(why, plan.Rejected);
        Assert.Contains(words, plan.Words, StringComparison.Ordinal);
        Assert.Null(plan.Target);
    }

    [Fact]
    public void Adding_an_existing_member_is_a_no_op()
    {
        var found = Found(NodeState.Member, Cluster, member: 3, directory: 300);

        var plan = Changer().Plan(new MemberChange.Add("n3", ["http://127.0.0.1:3"], false), found, NewId);

        Assert.Equal((null, null, new NodeId(3)), (plan.Target, plan.Rejected, plan.Member));
    }

    [Fact]
    public void Member_found_at_a_new_address_is_updated_in_one_step()
    {
        var found = Found(NodeState.Member, Cluster, member: 3, directory: 300);

        var plan = Changer().Plan(Add("n3"), found, NewId);

        Assert.Equal([Url4], Roster.Of(plan.Target!).Find(new NodeId(3))!.PeerUrls);
        Assert.Equal(3, plan.Target!.Voters.Length);
    }

    [Fact]
    public void Members_that_swap_addresses_are_both_updated()
    {
        var found = Found(NodeState.Member, Cluster, member: 2, directory: 200);
        var move = new MemberChange.Update(new NodeId(2), ["http://127.0.0.1:3"]);

        var roster = Roster.Of(Changer().Plan(move, found, NewId).Target!);

        Assert.Equal(["http://127.0.0.1:3"], roster.Find(new NodeId(2))!.PeerUrls);
        Assert.Equal(["http://127.0.0.1:2"], roster.Find(new NodeId(3))!.PeerUrls);
    }

    [Fact]
    public void Update_to_another_members_url_is_rejected_unless_the_updated_member_responds_at_that_url()
    {
        var found = Found(NodeState.Member, Cluster, member: 2, directory: 200);

        // This update gives member 2 two URLs: a new one and member 3's. It must be rejected although member 2 has
        // responded, because that response may have come from the new URL rather than from member 3's.
        var both = new MemberChange.Update(new NodeId(2), ["http://127.0.0.1:4", "http://127.0.0.1:3"]);
        Assert.Equal(ChangeRefusal.UrlTaken, Changer().Plan(both, found, NewId).Rejected);

        var other = Found(NodeState.Member, Cluster, member: 3, directory: 300);
        var wrong = new MemberChange.Update(new NodeId(2), ["http://127.0.0.1:3"]);
        Assert.Equal(ChangeRefusal.UrlTaken, Changer().Plan(wrong, other, NewId).Rejected);
    }

    [Fact]
    public void Names_and_urls_must_be_unique()
    {
        Assert.Equal(ChangeRefusal.NameTaken, Changer().Plan(Add("n3"), Found(), NewId).Rejected);
        var twice = new MemberChange.Add("n4", ["http://127.0.0.1:3"], false);
        Assert.Equal(ChangeRefusal.UrlTaken, Changer().Plan(twice, Found(), NewId).Rejected);
        var announce = new MemberChange.Announce(["http://127.0.0.1:3"], false);
        Assert.Equal(ChangeRefusal.UrlTaken, Changer().Plan(announce, null, NewId).Rejected);
        var member = Found(NodeState.Member, Cluster, member: 3, directory: 300);
        Assert.Equal(ChangeRefusal.NameTaken, Changer().Plan(Add("n4"), member, NewId).Rejected);
    }

    // Member n3 was wiped. An operator tries to add it again, or to update its URL, instead of replacing it.
    [Fact]
    public void Error_for_a_node_that_conflicts_with_a_member_suggests_member_replace()
    {
        const string Url = "http://127.0.0.1:3";
        var byName = Changer().Plan(new MemberChange.Add("n3", [Url], false), Found(), NewId);
        var byUrl = Changer().Plan(new MemberChange.Add("n4", [Url], false), Found(), NewId);
        var moved = Changer().Plan(new MemberChange.Update(new NodeId(3), [Url4]), Found(), NewId);

        Assert.Contains($"`quorate member replace n3 --peer-urls {Url}`", byName.Words, StringComparison.Ordinal);
        Assert.Contains(
            $"`quorate member replace n3 --peer-urls {Url} --name n4`", byUrl.Words, StringComparison.Ordinal);
        Assert.Contains($"`quorate member replace n3 --peer-urls {Url4}`", moved.Words, StringComparison.Ordinal);
    }

    [Fact]
    public void Wiped_node_can_replace_its_former_member_even_if_it_bootstraps_with_the_same_id()
    {
        var found = Found(NodeState.FirstStart, Cluster, member: 3);
        var replace = new MemberChange.Replace(new NodeId(3), "", ["http://127.0.0.1:3"]);

        var plan = Changer().Plan(replace, found, NewId);

        Assert.Equal(new NodeId(3), Roster.Of(plan.Target!).Find(NewId)!.Replaces);
    }

    [Fact]
    public void Node_with_an_unexpected_directory_id_is_rejected()
    {
        var meant = new MemberChange.Add("n4", [Url4], false) { Directory = 401 };

        Assert.Equal(ChangeRefusal.OtherDirectory, Changer().Plan(meant, Found(), NewId).Rejected);
        Assert.NotNull(Changer().Plan(meant with { Directory = 400 }, Found(), NewId).Target);
    }

    [Fact]
    public void Replace_request_reuses_an_unstarted_member_that_already_has_the_new_url()
    {
        var announced = Changer().Plan(new MemberChange.Announce([Url4], false), null, NewId).Target!;
        var replace = new MemberChange.Replace(new NodeId(3), "heir", [Url4]);

        var plan = new MemberChanger(Cluster, announced).Plan(replace, Found(), new NodeId(100));

        var taken = Roster.Of(plan.Target!).Find(NewId)!;
        Assert.Equal(("heir", new NodeId(3), false), (taken.Name, taken.Replaces, taken.IsAnnounced));
        Assert.True(plan.Target!.IsLearner(NewId));
    }

    [Fact]
    public void Unstarted_member_becomes_a_learner_only_once_it_responds()
    {
        var announced = Changer().Plan(new MemberChange.Announce([Url4], false), null, NewId).Target!;

        Assert.False(announced.IsVoter(NewId) || announced.IsLearner(NewId));
        var changer = new MemberChanger(Cluster, announced);
        Assert.Equal(
            ChangeRefusal.NotCaughtUp, changer.Plan(new MemberChange.Promote(NewId), null, default).Rejected);

        var contact = changer.PlanContact(Roster.Of(announced).Find(NewId)!, Found(name: "late"));
        Assert.True(contact.Target!.IsLearner(NewId));
        Assert.Equal("late", Roster.Of(contact.Target).Find(NewId)!.Name);
    }

    [Fact]
    public void Second_replacement_for_a_member_is_rejected()
    {
        var replace = new MemberChange.Replace(new NodeId(3), "n4", [Url4]);
        var first = Changer().Plan(replace, Found(), NewId).Target!;
        var second = new MemberChange.Replace(new NodeId(3), "n5", ["http://127.0.0.1:5"]);

        var plan = new MemberChanger(Cluster, first).Plan(second, Found(directory: 500), new NodeId(100));

        Assert.Equal(ChangeRefusal.ChangeUnderWay, plan.Rejected);
        Assert.Contains("\"n4\"", plan.Words, StringComparison.Ordinal);
    }

    [Fact]
    public void Replacement_may_reuse_the_name_and_address_of_the_old_member()
    {
        var replace = new MemberChange.Replace(new NodeId(3), "n3", ["http://127.0.0.1:3"]);

        var plan = Changer().Plan(replace, Found(), NewId);

        Assert.Equal(("n3", new NodeId(3)), NameAndReplaced(Roster.Of(plan.Target!).Find(NewId)!));
        var again = new MemberChanger(Cluster, plan.Target!).Plan(replace, Found(), new NodeId(100));
        Assert.Equal((null, null, NewId), (again.Target, again.Rejected, again.Member));
        var others = new MemberChange.Replace(new NodeId(3), "n2", ["http://127.0.0.1:3"]);
        Assert.Equal(ChangeRefusal.NameTaken, Changer().Plan(others, Found(), NewId).Rejected);
        var elsewhere = new MemberChange.Replace(new NodeId(3), "n3", ["http://127.0.0.1:2"]);
        Assert.Equal(ChangeRefusal.UrlTaken, Changer().Plan(elsewhere, Found(), NewId).Rejected);
    }

    [Fact]
    public void Unstarted_member_may_take_the_name_of_the_member_that_it_replaces()
    {
        var announced = Changer().Plan(new MemberChange.Announce([Url4], false), null, NewId).Target!;
        var replace = new MemberChange.Replace(new NodeId(3), "n3", [Url4]);

        var plan = new MemberChanger(Cluster, announced).Plan(replace, Found(), new NodeId(100));

        Assert.Equal(("n3", new NodeId(3)), NameAndReplaced(Roster.Of(plan.Target!).Find(NewId)!));
    }

    [Fact]
    public void Node_that_replaces_an_unstarted_member_at_the_same_url_inherits_its_member_id()
    {
        var announced = Changer().Plan(new MemberChange.Announce([Url4], false), null, NewId).Target!;
        var replace = new MemberChange.Replace(NewId, "n4", [Url4]);

        var plan = new MemberChanger(Cluster, announced).Plan(replace, Found(), new NodeId(100));
        var promoted = new MemberChanger(Cluster, plan.Target!).Plan(new MemberChange.Promote(NewId), null, default);

        Assert.Equal(("n4", NodeId.None), NameAndReplaced(Roster.Of(plan.Target!).Find(NewId)!));
        Assert.True(promoted.Target!.IsVoter(NewId));
        Assert.Empty(Roster.Of(promoted.Target).Removed);
    }

    [Fact]
    public void Unstarted_member_is_removed_when_its_replacement_at_another_url_is_promoted()
    {
        var announced = Changer().Plan(new MemberChange.Announce(["http://127.0.0.1:9"], false), null, NewId).Target!;
        var (replace, heir) = (new MemberChange.Replace(NewId, "n4", [Url4]), new NodeId(100));

        var plan = new MemberChanger(Cluster, announced).Plan(replace, Found(), heir);
        var promoted = new MemberChanger(Cluster, plan.Target!).Plan(new MemberChange.Promote(heir), null, default);

        Assert.True(promoted.Target!.IsVoter(heir));
        Assert.Equal([NewId], Roster.Of(promoted.Target).Removed);
        Assert.Null(Roster.Of(promoted.Target).Find(NewId));
    }

    [Fact]
    public void Existing_member_cannot_replace_another()
    {
        foreach (var directory in new uint[] { 200, 300 })
        {
            var found = Found(NodeState.Member, Cluster, member: directory / 100, directory: directory);
            var replace = new MemberChange.Replace(new NodeId(3), "", [$"http://127.0.0.1:{directory / 100}"]);

            var plan = Changer().Plan(replace, found, NewId);

            Assert.Equal(ChangeRefusal.UrlTaken, plan.Rejected);
            Assert.Contains("cannot replace another member", plan.Words, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Replacement_is_promoted_and_the_old_member_removed_in_one_step()
    {
        var replace = new MemberChange.Replace(new NodeId(3), "n4", [Url4]);
        var learning = Changer().Plan(replace, Found(), NewId).Target!;

        var plan = new MemberChanger(Cluster, learning).Plan(new MemberChange.Promote(NewId), null, default);

        Assert.Equal([new NodeId(1), new NodeId(2), NewId], plan.Target!.Voters.ToArray());
        Assert.Null(Roster.Of(plan.Target).Find(new NodeId(3)));
        Assert.Contains(new NodeId(3), Roster.Of(plan.Target).Removed);
    }

    [Fact]
    public void Promoting_an_existing_voter_or_removing_the_last_voter_is_rejected()
    {
        var promote = Changer().Plan(new MemberChange.Promote(new NodeId(3)), null, default);
        Assert.Equal(ChangeRefusal.NotALearner, promote.Rejected);

        var only = new MemberInfo(new NodeId(1), "n1", ["http://127.0.0.1:1"]) { Directory = 100 };
        var alone = new ClusterConfig([only.Id], attachment: new Roster([only], []).ToBytes());
        var remove = new MemberChanger(Cluster, alone).Plan(new MemberChange.Remove(only.Id), null, default);
        Assert.Equal(ChangeRefusal.LastVoter, remove.Rejected);
    }

    [Fact]
    public void Removing_a_member_twice_fails_with_an_already_removed_error()
    {
        var removed = Changer().Plan(new MemberChange.Remove(new NodeId(3)), null, default).Target!;

        var again = new MemberChanger(Cluster, removed).Plan(new MemberChange.Remove(new NodeId(3)), null, default);
        Assert.Equal(ChangeRefusal.NoSuchMember, again.Rejected);
        Assert.Contains("already been removed", again.Words, StringComparison.Ordinal);
        Assert.Contains(
            "the members are", Changer().Plan(new MemberChange.Remove(new NodeId(55)), null, default).Words,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Url_update_is_rejected_unless_the_node_at_the_new_url_has_the_members_data_directory()
    {
        var update = new MemberChange.Update(new NodeId(3), [Url4]);

        var stranger = Changer().Plan(update, Found(), default);
        var wiped = Changer().Plan(update, Found(NodeState.Member, Cluster, member: 3), default);
        var same = Changer().Plan(update, Found(NodeState.Member, Cluster, member: 3, directory: 300), default);

        Assert.Equal(ChangeRefusal.OtherCluster, stranger.Rejected);
        Assert.Equal(ChangeRefusal.OtherDirectory, wiped.Rejected);
        Assert.Equal([Url4], Roster.Of(same.Target!).Find(new NodeId(3))!.PeerUrls);
    }

    [Theory]
    [InlineData("http://127.0.0.1", "is not a valid peer URL")]
    [InlineData("ftp://127.0.0.1:1", "is not a valid peer URL")]
    [InlineData("127.0.0.1:1", "is not a valid peer URL")]
    [InlineData("http://127.0.0.1:1/path", "is not a valid peer URL")]
    [InlineData("http://0.0.0.0:1", "other members cannot connect to 'http://0.0.0.0:1'")]
    [InlineData("http://[::]:1", "other members cannot connect to 'http://[::]:1'")]
    [InlineData("http://127.0.0.1:0", "other members cannot connect to 'http://127.0.0.1:0'")]
    [InlineData("http://[::ffff:0.0.0.0]:1", "other members cannot connect to")]
    [InlineData("http://שרת1.invalid:2380", "is not a valid peer URL")]
    [InlineData("http://127.0.0.1:1/#:1", "is not a valid peer URL")]
    [InlineData("\nhttp://127.0.0.1:1", "is not a valid peer URL")]
    public void Invalid_url_is_named_in_the_error(string url, string words)
    {
        var fault = new MemberChange.Announce([url], false).FindFault();

        Assert.Contains(words, fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Removed_voter_keeps_its_peer_urls_until_the_joint_configuration_ends()
    {
        var removed = Changer().Plan(new MemberChange.Remove(new NodeId(3)), null, default).Target!;
        var joint = new ClusterConfig(
            removed.Voters.ToArray(), [new NodeId(1), new NodeId(2), new NodeId(3)], attachment: removed.Attachment);

        Assert.Equal(["http://127.0.0.1:3"], Roster.Of(joint).Find(new NodeId(3))!.PeerUrls);
        Assert.DoesNotContain(new NodeId(3), Roster.Of(joint).Removed);
        Assert.Null(Roster.Of(removed).Find(new NodeId(3)));
        Assert.Contains(new NodeId(3), Roster.Of(removed).Removed);
        var next = new MemberChanger(Cluster, removed).Plan(Add("n4"), Found(), NewId).Target!;
        Assert.True(Roster.TryRead(next.Attachment.Span, out var kept));
        Assert.Null(kept.Find(new NodeId(3)));
    }

    [Fact]
    public void Unstarted_member_can_be_removed()
    {
        var announced = Changer().Plan(new MemberChange.Announce([Url4], false), null, NewId).Target!;

        var removed = new MemberChanger(Cluster, announced).Plan(new MemberChange.Remove(NewId), null, default).Target!;

        Assert.Null(Roster.Of(removed).Find(NewId));
    }

    private static (string Name, NodeId Replaced) NameAndReplaced(MemberInfo member) => (member.Name, member.Replaces);

    private static MemberChanger Changer()
    {
        MemberInfo[] members =
        [
            .. Enumerable.Range(1, 3).Select(i =>
                new MemberInfo(new NodeId((ulong)i), $"n{i}", [$"http://127.0.0.1:{i}"])
                {
                    Directory = (UInt128)(100 * i),
                }),
        ];
        return new MemberChanger(
            Cluster,
            new ClusterConfig(members.Select(member => member.Id), attachment: new Roster(members, []).ToBytes()));
    }

    private static MemberChange.Add Add(string name) => new(name, [Url4], StaysLearner: false);

    private static PeerHello Found(
        NodeState state = NodeState.Unconfigured, UInt128 cluster = default, ulong member = 77, uint directory = 400,
        string name = "found") => Peer.Samples.Hello() with
        {
            State = state,
            ClusterId = cluster,
            Member = new NodeId(member),
            DirectoryId = directory,
            Name = name,
        };
}
