using System.Text;
using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

/// <summary>Encoded membership changes round-trip, and invalid encodings are rejected.</summary>
public sealed class PeerCodecChangesTests
{
    private const int ProposalAt = 32;
    private const int ForceAt = ProposalAt + 24;
    private const int KindAt = ForceAt + 1 + 4;
    private const int VerdictAt = ProposalAt + 24;

    public static TheoryData<MemberChange> Changes() => new(
    [
        .. Samples.Changes,
        new MemberChange.Add(
            new string('n', PeerHello.NameBytesMax),
            [.. Enumerable.Range(0, PeerHello.UrlsMax).Select(i => Url(i, PeerHello.UrlBytesMax))],
            StaysLearner: false),
        new MemberChange.Add("nöde", ["http://[::1]:2380"], StaysLearner: true),
        new MemberChange.Announce(["http://n5:2380"], StaysLearner: true),
        new MemberChange.Replace(new NodeId(ulong.MaxValue), "heir", ["http://n6:2380", "http://n6:2381"]),
    ]);

    [Theory]
    [MemberData(nameof(Changes))]
    public void Membership_change_request_round_trips(MemberChange change)
    {
        foreach (var (force, timeoutMs) in new[] { (true, 0u), (false, 5000u), (true, uint.MaxValue) })
        {
            var request = new ChangeRequest(Samples.Proposal(9), change, force, timeoutMs);
            var body = BodyOf(request);

            Assert.True(PeerCodec.TryReadChange(body, out var read));

            Assert.Equal(Printed(request), Printed(read));
            Assert.Equal(body, BodyOf(read));
            Assert.Equal((Samples.Other, Samples.Self), PeerCodec.PeekEnds(body));
        }
    }

    [Fact]
    public void Every_membership_change_response_round_trips()
    {
        foreach (var answer in Answers())
        {
            var body = BodyOf(answer);

            Assert.True(PeerCodec.TryReadChangeResponse(body, out var read));

            Assert.Equal(answer, read);
        }
    }

    [Fact]
    public void Response_text_is_stripped_of_control_characters_and_truncated_to_its_byte_limit()
    {
        var answer = Samples.Answer with { Words = "a\nb\0" + string.Concat(Enumerable.Repeat("🌳", 1000)) };

        Assert.True(PeerCodec.TryReadChangeResponse(BodyOf(answer), out var read));

        Assert.StartsWith("ab🌳", read.Words, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(read.Words), 1000, ChangeAnswer.WordsBytesMax);
    }

    // The message that rejects a membership change may list 31 members with 8 URLs each. The encoder truncates such a
    // message on the leader's node loop, so truncating must be cheap.
    [Fact]
    public void Truncating_a_long_response_text_allocates_little_memory()
    {
        var answer = Samples.Answer with { Words = new string('x', 20_000) };
        var before = GC.GetAllocatedBytesForCurrentThread();

        _ = BodyOf(answer);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void Truncated_or_padded_membership_change_request_is_rejected(MemberChange change)
    {
        var body = BodyOf(new ChangeRequest(Samples.Proposal(9), change, Force: true, 5000));

        for (var cut = 0; cut < body.Length; cut++)
        {
            Assert.False(PeerCodec.TryReadChange(body.AsSpan(0, cut), out var none), $"cut {cut}");
            Assert.Null(none);
        }

        Assert.False(PeerCodec.TryReadChange([.. body, 0], out _));
    }

    [Fact]
    public void Add_member_request_with_a_directory_id_decodes_only_if_the_id_is_complete()
    {
        var any = new MemberChange.Add("n5", ["http://n5:2380"], StaysLearner: false);
        var one = any with { Directory = (UInt128.One << 77) + 5 };
        var longer = BodyOf(new ChangeRequest(Samples.Proposal(9), one, Force: true, 5000));
        var shorter = BodyOf(new ChangeRequest(Samples.Proposal(9), any, Force: true, 5000));

        Assert.True(PeerCodec.TryReadChange(longer, out var read));
        Assert.Equal(one.Directory, Assert.IsType<MemberChange.Add>(read.Change).Directory);
        Assert.Equal(longer, BodyOf(read));
        Assert.All(
            Enumerable.Range(1, 15),
            cut => Assert.False(PeerCodec.TryReadChange(longer.AsSpan(0, longer.Length - cut), out _)));
        Assert.Equal(longer.Length - 16, shorter.Length);
    }

    [Fact]
    public void Truncated_or_padded_response_is_rejected()
    {
        foreach (var answer in Answers())
        {
            var body = BodyOf(answer);
            for (var cut = 0; cut < body.Length; cut++)
            {
                Assert.False(PeerCodec.TryReadChangeResponse(body.AsSpan(0, cut), out var none), $"cut {cut}");
                Assert.Null(none);
            }

            Assert.False(PeerCodec.TryReadChangeResponse([.. body, 0], out _));
        }
    }

    [Fact]
    public void Mutated_bytes_are_rejected_or_decode_to_a_valid_message_without_throwing()
    {
        var random = new TestRandom(10);
        var bodies = Samples.Changes
            .Select(change => BodyOf(new ChangeRequest(Samples.Proposal(9), change, Force: true, 5000)))
            .Concat(Answers().Select(BodyOf))
            .ToArray();
        var (read, refused) = (0, 0);
        for (var round = 0; round < 50_000; round++)
        {
            var body = bodies[random.Below(bodies.Length)].ToArray();
            for (var flips = 1 + random.Below(4); flips > 0; flips--)
            {
                body[random.Below(body.Length)] = (byte)random.Next();
            }

            _ = ReadsAny(body) ? read++ : refused++;
        }

        Assert.True(read > 1000 && refused > 1000, $"{read} read, {refused} refused");
    }

    [Fact]
    public void Random_bytes_are_rejected_and_nothing_throws()
    {
        var random = new TestRandom(11);
        for (var round = 0; round < 50_000; round++)
        {
            var body = new byte[random.Below(300)];
            foreach (ref var value in body.AsSpan())
            {
                value = (byte)random.Next();
            }

            // In half of the inputs, make the fields before the URLs valid, so that decoding reaches the URLs.
            if (round % 2 == 0 && body.Length > KindAt)
            {
                body.AsSpan(8, 8).CopyTo(body.AsSpan(ProposalAt));
                body[ForceAt] &= 1;
                body[KindAt] = (byte)(1 + (body[KindAt] % 6));
            }

            ReadsAny(body);
        }
    }

    [Fact]
    public void Change_request_is_rejected_if_its_proposal_id_is_not_from_the_sender()
    {
        var body = BodyOf(new ChangeRequest(
            Samples.Proposal(9) with { Member = new NodeId(7) }, Samples.Changes[0], Force: false, 1));

        Assert.False(PeerCodec.TryReadChange(body, out _));
    }

    [Theory]
    [InlineData(KindAt, 0)]
    [InlineData(KindAt, 7)]
    [InlineData(ForceAt, 2)]
    public void Membership_change_request_with_an_invalid_field_is_rejected(int at, byte value)
    {
        var body = BodyOf(new ChangeRequest(Samples.Proposal(9), Samples.Changes[0], Force: true, 5000));
        Assert.Equal(1, body[at]);

        body[at] = value;

        Assert.False(PeerCodec.TryReadChange(body, out _));
    }

    [Theory]
    [InlineData(ChangeVerdict.Refused, 0)] // without a reason
    [InlineData(ChangeVerdict.Taken, 3)] // accepted, but with a rejection reason
    [InlineData((ChangeVerdict)4, 0)]
    [InlineData((ChangeVerdict)0, 0)]
    public void Invalid_response_is_rejected(ChangeVerdict verdict, byte why)
    {
        var body = BodyOf(Samples.Answer);
        body[VerdictAt] = (byte)verdict;
        body[VerdictAt + 1] = why;

        Assert.False(PeerCodec.TryReadChangeResponse(body, out _));
    }

    // A newer version may reject a membership change for a reason that this version does not know. The response must
    // still decode as a rejection, with its message.
    [Fact]
    public void Unknown_rejection_reason_is_decoded_as_its_number()
    {
        var body = BodyOf(Samples.Answer with { Refused = (ChangeRefusal)200 });

        Assert.True(PeerCodec.TryReadChangeResponse(body, out var read));

        Assert.Equal((ChangeVerdict.Refused, (ChangeRefusal)200), (read.Verdict, read.Refused!.Value));
    }

    private static IEnumerable<ChangeAnswer> Answers()
    {
        yield return new(Samples.Proposal(1), ChangeVerdict.Taken, null, new NodeId(4), "");
        yield return new(Samples.Proposal(2), ChangeVerdict.NothingToDo, null, new NodeId(ulong.MaxValue), "");
        foreach (var why in Enum.GetValues<ChangeRefusal>())
        {
            yield return new(Samples.Proposal(3), ChangeVerdict.Refused, why, NodeId.None, $"wörds of {why}");
        }
    }

    private static string Url(int number, int bytes) => $"http://{number}.".PadRight(bytes - 5, 'x') + ":2380";

    private static byte[] BodyOf(ChangeRequest request) => Samples.BodyOf(Samples.Written(
        buffer => Assert.True(PeerCodec.TryWriteChange(buffer, Samples.Other, Samples.Self, request))));

    private static byte[] BodyOf(ChangeAnswer answer) => Samples.BodyOf(Samples.Written(
        buffer => Assert.True(PeerCodec.TryWriteChangeResponse(buffer, Samples.Other, Samples.Self, answer))));

    private static bool ReadsAny(byte[] body)
    {
        var isRead = false;
        if (PeerCodec.TryReadChange(body, out var request))
        {
            // The decoder requires the proposal id to name the sender. BodyOf always writes Samples.Other as the
            // sender, so put that member in the id before encoding the request again.
            var again = request with { Proposal = request.Proposal with { Member = Samples.Other } };
            Assert.True(PeerCodec.TryReadChange(BodyOf(again), out var read));
            Assert.Equal(Printed(again), Printed(read));
            isRead = true;
        }

        if (PeerCodec.TryReadChangeResponse(body, out var answer))
        {
            Assert.True(PeerCodec.TryReadChangeResponse(BodyOf(answer), out var read));
            Assert.Equal(answer, read);
            isRead = true;
        }

        return isRead;
    }

    // Records compare their lists by reference, so compare the printed text instead.
    private static string Printed(ChangeRequest request)
    {
        var urls = request.Change switch
        {
            MemberChange.Add add => add.PeerUrls,
            MemberChange.Announce announce => announce.PeerUrls,
            MemberChange.Update update => update.PeerUrls,
            MemberChange.Replace replace => replace.PeerUrls,
            _ => [],
        };
        var (member, name, stays) = request.Change switch
        {
            MemberChange.Add add => (NodeId.None, add.Name, add.StaysLearner),
            MemberChange.Announce announce => (NodeId.None, "", announce.StaysLearner),
            MemberChange.Update update => (update.Member, "", false),
            MemberChange.Promote promote => (promote.Member, "", false),
            MemberChange.Remove remove => (remove.Member, "", false),
            MemberChange.Replace replace => (replace.Member, replace.Name, false),
            _ => throw new ArgumentException("not a change", nameof(request)),
        };
        return $"{request.Change.GetType().Name} {request.Proposal} {request.Force} {request.TimeoutMs} "
            + $"{member} '{name}' {stays} {string.Join(' ', urls)}";
    }
}
