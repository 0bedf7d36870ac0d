using System.Buffers.Binary;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Fuzz.Peer;

/// <summary>
/// Fuzzes the peer protocol. The first input byte sets up the run. Bits 0 and 1 select the <see cref="Form"/> of the
/// remaining input. Bit 2 selects which side opens the connection. The upper bits select the receiver's state.
/// </summary>
internal sealed class PeerTarget : IFuzzTarget
{
    private const byte Dialed = 4;
    private const int FramesMax = 100;

    // In an append frame, the records follow the header, sender, receiver, term, previous entry id, commit index and
    // record count.
    private const int FirstRecordOffset = PeerFrame.BodyHeadBytes + (6 * sizeof(ulong)) + sizeof(uint);

    private static readonly NodeState[] States =
        [NodeState.Member, .. Enum.GetValues<NodeState>().Except([NodeState.Member])];

    private enum Form : byte
    {
        // The raw byte stream that a peer sends over a connection.
        Raw,

        // Frame bodies. The harness adds the checksums, which the fuzzer could not guess.
        Bodies,

        // Frame bodies that follow a successful handshake.
        BodiesAfterHandshake,

        // The payloads of proposals.
        Commands,
    }

    public IEnumerable<byte[]> Seeds()
    {
        var handshake = MemoryPeer.Handshake();
        var bodies = Chunks.Join(handshake.Select(BodyOf));
        yield return [(byte)Form.Raw, .. handshake[0], .. handshake[1]];
        yield return [(byte)Form.Bodies, .. bodies];
        yield return [(byte)Form.Bodies | Dialed, .. bodies];

        // Put all example frames in one seed input. AFL++ spends thousands of runs on each seed, so with one seed per
        // frame it would take a long time to reach them all.
        yield return [(byte)Form.BodiesAfterHandshake, .. Chunks.Join(ExampleBodies())];
        yield return [(byte)Form.Commands, .. Chunks.Join(Fixtures("command-*"))];
    }

    public bool Run(byte[] input)
    {
        var (form, state) = ((Form)(input[0] & 3), States[(input[0] >> 3) % States.Length]);
        var chunks = Chunks.Split(input.AsSpan(1));
        if (form == Form.Commands)
        {
            return chunks.Count(static command => !CommandChecks.Check(command)) == 0;
        }

        var frames = new Queue<byte[]>((form == Form.Raw ? chunks : chunks.Select(Seal)).Take(FramesMax));

        // Also fuzz the parser with which the client port recognizes a peer that connected to it by mistake.
        _ = StrayHello.NameOf(frames.Peek());

        // A rejected frame closes the connection, so open a new one for the remaining frames.
        var isAccepted = true;
        while (frames.Count > 0)
        {
            var peer = new MemoryPeer(state, (input[0] & Dialed) != 0);
            Array.ForEach(form == Form.BodiesAfterHandshake ? MemoryPeer.Handshake() : [], peer.Send);
            do
            {
                peer.Send(frames.Dequeue());
            }
            while (frames.Count > 0 && !peer.IsClosed);

            isAccepted &= peer.Finish();
        }

        return isAccepted;
    }

    private static IEnumerable<byte[]> ExampleBodies()
    {
        foreach (var body in Fixtures("peer-*").Select(BodyOf).Append(AppendWithRoster()))
        {
            // Every example frame must name the simulated peer, member 2, as its sender. The health report (Vitals)
            // fixture is the only one that does not, so overwrite its sender ID.
            if (PeerFrame.KindOf(body) == PeerFrameKind.Vitals)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(
                    body.AsSpan(PeerFrame.BodyHeadBytes), MemoryPeer.Other.Id.Value);
            }

            if (PeerFrame.KindOf(body) > PeerFrameKind.Refuse)
            {
                yield return body;
            }
        }
    }

    private static byte[] BodyOf(byte[] frame) => frame[PeerFrame.EnvelopeBytes..];

    private static byte[] Seal(byte[] body)
    {
        if (body.Length > FirstRecordOffset && PeerFrame.KindOf(body) == PeerFrameKind.AppendRequest)
        {
            var records = body.AsSpan(FirstRecordOffset);
            while (EntryRecord.PeekLength(records) is > 0 and var length && length <= records.Length)
            {
                var content = records[..(length - sizeof(uint))];
                BinaryPrimitives.WriteUInt32LittleEndian(records[content.Length..], Crc32C.Of(content));
                records = records[length..];
            }
        }

        var frame = new PeerBuffer();
        frame.Take(PeerFrame.EnvelopeBytes);
        frame.Bytes(body);
        PeerFrame.End(frame, 0);
        return frame.Written.ToArray();
    }

    // Builds a case that the fixture files lack: an append frame whose configuration entry has member metadata. The
    // entry's checksum is deliberately wrong, to prove that the harness recomputes checksums.
    private static byte[] AppendWithRoster()
    {
        var (self, other) = (MemoryPeer.Self, MemoryPeer.Other);
        var roster = new Roster([self, other], [new NodeId(3)]);
        var config = new ClusterConfig([self.Id], [], [other.Id], roster.ToBytes()).ToBytes();
        var id = new EntryId(new Term(1), new LogIndex(1));
        var record = new byte[EntryRecord.SizeOf(config.Length)];
        var header = new EntryHeader(id, EntryKind.ConfigChange, default, record.Length);
        EntryRecord.Write(record, GroupId.First, header, config);

        var frame = new PeerBuffer();
        PeerCodec.TryWriteAppend(frame, other.Id, new AppendToSend(self.Id, id.Term, default, id, default), [record]);
        var body = BodyOf(frame.Written.ToArray());
        body[^1] ^= 1;
        return body;
    }

    // Loads the fixture files that match the pattern. Each holds an example frame or command from the format tests, as
    // hex with comments.
    private static IEnumerable<byte[]> Fixtures(string pattern) =>
        from file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "fixtures"), pattern).Order()
        select Convert.FromHexString(
            string.Concat(File.ReadLines(file).Select(static line => line.Split('#')[0].Replace(" ", ""))));
}
