using System.Runtime.CompilerServices;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Peer;

/// <summary>Recorded encodings of every frame kind, which later builds must still read and write.</summary>
public sealed class PeerFixtureTests
{
    public static TheoryData<string> Names => [.. Examples().Keys.Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Frame_matches_its_fixture_and_round_trips(string name)
    {
        var frame = Examples()[name];

        HexFile.Demand($"peer-{name}", $"{name}, a whole frame", frame, Sources());

        var kept = HexFile.Read($"peer-{name}");
        Assert.Equal(Convert.ToHexString(kept), Convert.ToHexString(Again(BodyOf(kept))));
    }

    [Fact]
    public void Every_frame_kind_has_a_fixture()
    {
        var kept = Examples().Keys.Select(name => PeerFrame.KindOf(BodyOf(HexFile.Read($"peer-{name}"))));

        Assert.Equal(Enum.GetValues<PeerFrameKind>(), kept.Distinct().Order());
    }

    [Fact]
    public void Known_fields_of_a_hello_from_a_later_version_are_read()
    {
        var said = Samples.LongHello();
        var frame = Samples.Written(buffer =>
        {
            var start = PeerFrame.Begin(buffer, PeerFrameKind.Hello);
            buffer.Bytes(Samples.BodyOf(Samples.Written(said.Write)).AsSpan(PeerFrame.BodyHeadBytes));
            buffer.String("what a later version says");
            Assert.True(PeerFrame.End(buffer, start));
        });

        HexFile.Demand("peer-later-hello", "a hello that says more than this version knows", frame, Sources());

        Assert.True(PeerHello.TryRead(BodyOf(HexFile.Read("peer-later-hello")), out var hello));
        Assert.Equal(said, hello with { PeerUrls = said.PeerUrls });
    }

    private static Dictionary<string, byte[]> Examples()
    {
        var frames = new Dictionary<string, byte[]>(StringComparer.Ordinal)
        {
            ["hello"] = Samples.Written(Samples.LongHello().Write),
            ["accept"] = Samples.Written(buffer => Promises.WriteAccept(
                buffer, [new Promise(new GroupId(7), new EntryId(new Term(9), new LogIndex(40)))])),
            ["refuse"] = Samples.Written(new HandshakeRejection(RefusedBecause.Misdirected, "a met b").Write),
            ["keep-alive"] = Bare(PeerFrameKind.KeepAlive),
            ["commit-report"] = Samples.Written(buffer => CommitReport.Write(
                buffer, new Promise(new GroupId(7), new EntryId(new Term(9), new LogIndex(40))))),
            ["snapshot-chunk"] = Good(to => PeerCodec.TryWriteChunk(to, Samples.Other, Samples.Self, Samples.Chunk())),
            ["snapshot-ack"] = Good(to => PeerCodec.TryWriteAck(to, Samples.Other, Samples.Self, Samples.Ack)),
            ["change-answer"] = Good(
                to => PeerCodec.TryWriteChangeResponse(to, Samples.Other, Samples.Self, Samples.Answer)),
            ["frame-refused"] = Samples.Written(
                new FrameRefusal(99, new GroupId(7), FrameRefused.UnknownKind).Write),
            ["twin-seen"] = Samples.Written(new TwinSeen(77, "10.0.0.3:2380").Write),
            ["sighting"] = Samples.Written(new AddressHint(Samples.Other, ["http://10.0.0.9:2380"]).Write),
            ["vitals"] = Good(to => PeerCodec.TryWriteVitals(to, Samples.Self, Checks.VitalsTests.Sample)),
            ["value-request"] = ValueMessageTests.Request,
            ["value-response"] = ValueMessageTests.Response,
            ["append-request"] = Good(
                to => PeerCodec.TryWriteAppend(to, Samples.Other, Samples.Append(), Samples.Records)),
            ["forwarded-proposals"] = Good(
                to => PeerCodec.TryWriteForward(to, Samples.Forward, Samples.Payloads)),
            ["commit-news-of-group-7"] = Good(to =>
            {
                to.Group = new GroupId(7);
                return PeerCodec.TryWrite(
                    to, new Message.CommitNews(Samples.Other, Samples.Self, new Term(9), new LogIndex(37)));
            }),
        };
        foreach (var message in Samples.Plain)
        {
            var isRefusal = message is Message.ReadIndexResponse { Refused: not null };
            frames.Add(
                NameOf(message) + (isRefusal ? "-refused" : ""), Good(to => PeerCodec.TryWrite(to, message)));
        }

        foreach (var change in Samples.Changes)
        {
            var request = new ChangeRequest(Samples.Proposal(9), change, Force: true, 5000);
            frames.Add(
                $"change-request-{NameOf(change)}",
                Good(to => PeerCodec.TryWriteChange(to, Samples.Other, Samples.Self, request)));
        }

        return frames;
    }

    // The type name in kebab case, such as vote-request.
    private static string NameOf(object record) => string.Concat(record.GetType().Name.Select(
        (letter, at) => at > 0 && char.IsUpper(letter) ? $"-{letter}" : $"{letter}")).ToLowerInvariant();

    // Decodes a frame and encodes it again.
    private static byte[] Again(byte[] body) => PeerFrame.KindOf(body) switch
    {
        PeerFrameKind.Hello => PeerHello.TryRead(body, out var hello) ? Samples.Written(hello.Write) : [],
        PeerFrameKind.Refuse => HandshakeRejection.TryRead(body, out var why) ? Samples.Written(why.Write) : [],
        PeerFrameKind.FrameRefused => FrameRefusal.TryRead(body, out var why) ? Samples.Written(why.Write) : [],
        PeerFrameKind.SnapshotChunk => Good(to => PeerCodec.TryReadChunk(body, out var chunk)
            && PeerCodec.TryWriteChunk(to, Samples.Other, Samples.Self, chunk)),
        PeerFrameKind.SnapshotAck => Good(to => PeerCodec.TryReadAck(body, out var ack)
            && PeerCodec.TryWriteAck(to, Samples.Other, Samples.Self, ack)),
        PeerFrameKind.ChangeRequest => Good(to => PeerCodec.TryReadChange(body, out var request)
            && PeerCodec.TryWriteChange(to, Samples.Other, Samples.Self, request)),
        PeerFrameKind.ChangeAnswer => Good(to => PeerCodec.TryReadChangeResponse(body, out var answer)
            && PeerCodec.TryWriteChangeResponse(to, Samples.Other, Samples.Self, answer)),
        PeerFrameKind.Accept => Promises.TryReadAccept(body, out var promises)
            ? Samples.Written(buffer => Promises.WriteAccept(buffer, promises))
            : [],
        PeerFrameKind.TwinSeen => TwinSeen.TryRead(body, out var seen) ? Samples.Written(seen.Write) : [],
        PeerFrameKind.AddressHint => AddressHint.TryRead(body, out var sighting) ? Samples.Written(sighting.Write) : [],
        PeerFrameKind.Vitals => Good(to => PeerCodec.TryReadVitals(body, out var vitals)
            && PeerCodec.TryWriteVitals(to, Samples.Self, vitals)),
        PeerFrameKind.ValueRequest or PeerFrameKind.ValueResponse => Good(to =>
            PeerCodec.TryReadValues(body, out var values)
            && PeerCodec.TryWriteValues(to, Samples.Other, Samples.Self, values)),
        PeerFrameKind.KeepAlive when CommitReport.TryRead(body, out var promise) =>
            Samples.Written(buffer => CommitReport.Write(buffer, promise)),
        PeerFrameKind.KeepAlive => Bare(PeerFrameKind.KeepAlive),
        _ => Good(to => PeerCodec.TryDecode(body, out var read) && TryWriteAgain(to, PeerFrame.GroupOf(body), read)),
    };

    private static bool TryWriteAgain(PeerBuffer to, GroupId group, in PeerMessage read)
    {
        to.Group = group;
        return read.Message switch
        {
            Message.AppendRequest append => PeerCodec.TryWriteAppend(
                to, append.From,
                new AppendToSend(append.To, append.Term, append.Previous, append.Entries[^1].Id, append.Commit),
                read.Slices),
            Message.ForwardedProposals forward => PeerCodec.TryWriteForward(to, forward, read.Slices),
            _ => PeerCodec.TryWrite(to, read.Message),
        };
    }

    private static byte[] BodyOf(byte[] frame)
    {
        Assert.Null(PeerFrame.Read(frame, PeerFrame.BodyBytesMax, out var body, out var used));
        Assert.Equal(frame.Length, used);
        return body.ToArray();
    }

    private static byte[] Bare(PeerFrameKind kind) => Good(to => PeerFrame.End(to, PeerFrame.Begin(to, kind)));

    private static byte[] Good(Func<PeerBuffer, bool> write) =>
        Samples.Written(buffer => Assert.True(write(buffer)));

    private static string Sources([CallerFilePath] string here = "") =>
        Path.GetDirectoryName(Path.GetDirectoryName(here))!;
}
