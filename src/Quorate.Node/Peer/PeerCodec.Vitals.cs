using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <content>
/// Encodes the health reports that members exchange.
/// <code>
/// | head | applied entry id | corrupt bool | allows repair bool | low disk space bool | quota i64 |
/// | entry hashes | compact revision i64 | record hashes | flags u8, omitted if 0 |
/// | with flag 16: priority u32 | ready bool | yielding bool | count u8 | connected member u64 ... |
/// | then, if present: blocks quorum bool | count u8 | (stalled member u64, cause u8) ... |
/// | then, if present: memory limit i64 | disk headroom i64 |
/// </code>
/// </content>
public static partial class PeerCodec
{
    private const byte ShortOfMemoryFlag = 1;
    private const byte MissingValuesFlag = 2;
    private const byte WantsCompactionFlag = 8;
    private const byte CandidacyFlag = 16;
    private const byte SetRetentionFlag = 64;
    private const byte FirstContactFlag = 128;

    internal static bool TryWriteVitals(PeerBuffer target, NodeId to, Vitals vitals)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.Vitals);
        WriteHead(target, vitals.Member, to, default);
        target.Id(vitals.Applied);
        target.Bool(vitals.IsCorrupt);
        target.Bool(vitals.AllowsRepair);
        target.Bool(vitals.IsShortOfSpace);
        target.U64((ulong)vitals.QuotaBytes);
        WriteMarks(target, vitals.Entries);
        target.U64((ulong)vitals.CompactRevision.Value);
        WriteMarks(target, vitals.Records);
        var flags = (vitals.IsShortOfMemory ? ShortOfMemoryFlag : 0) | (vitals.IsMissingValues ? MissingValuesFlag : 0)
            | (vitals.WantsCompaction ? WantsCompactionFlag : 0) | (vitals.Candidacy is null ? 0 : CandidacyFlag)
            | (vitals.HasSetRetention ? SetRetentionFlag : 0) | (vitals.IsFirstContact ? FirstContactFlag : 0);
        if (flags != 0)
        {
            target.U8((byte)flags);
        }

        if (vitals.Candidacy is { } candidacy)
        {
            WriteCandidacy(target, candidacy);
            WriteStalls(target, vitals.Stalls);
            target.U64((ulong)vitals.MemoryLimitBytes);
            target.U64((ulong)vitals.DiskHeadroomBytes);
        }

        return PeerFrame.End(target, start);
    }

    // Trailing bytes are ignored, so that a later version can add fields.
    internal static bool TryReadVitals(ReadOnlySpan<byte> body, out Vitals vitals)
    {
        var reader = new PeerReader(body);
        vitals = new Vitals
        {
            Member = ReadHead(ref reader).From,
            Applied = reader.Id(),
            IsCorrupt = reader.Bool(),
            AllowsRepair = reader.Bool(),
            IsShortOfSpace = reader.Bool(),
            QuotaBytes = (long)reader.U64(),
            Entries = ReadMarks(ref reader),
            CompactRevision = new Revision((long)reader.U64()),
            Records = ReadMarks(ref reader),
        };

        // The remaining fields are optional, because earlier releases end the report sooner.
        var flags = reader.Left > 0 ? reader.U8() : 0;
        vitals = vitals with
        {
            IsShortOfMemory = (flags & ShortOfMemoryFlag) != 0,
            IsMissingValues = (flags & MissingValuesFlag) != 0,
            WantsCompaction = (flags & WantsCompactionFlag) != 0,
            HasSetRetention = (flags & SetRetentionFlag) != 0,
            IsFirstContact = (flags & FirstContactFlag) != 0,
            Candidacy = (flags & CandidacyFlag) != 0 ? ReadCandidacy(ref reader) : null,
            Stalls = (flags & CandidacyFlag) != 0 && reader.Left > 0 ? ReadStalls(ref reader) : StallReport.None,
        };
        if (vitals.Candidacy is not null && reader.Left >= 2 * sizeof(long))
        {
            vitals = vitals with { MemoryLimitBytes = ReadSize(ref reader), DiskHeadroomBytes = ReadSize(ref reader) };
        }

        return !reader.Failed;
    }

    private static void WriteCandidacy(PeerBuffer target, Candidacy candidacy)
    {
        target.U32((uint)candidacy.Priority);
        target.Bool(candidacy.IsReady);
        target.Bool(candidacy.IsYielding);
        target.U8(byte.CreateSaturating(candidacy.Connected.Count));
        foreach (var member in candidacy.Connected.Take(byte.MaxValue))
        {
            target.U64(member.Value);
        }
    }

    private static Candidacy ReadCandidacy(ref PeerReader reader)
    {
        var priority = int.CreateSaturating(reader.U32());
        var isReady = reader.Bool();
        var isYielding = reader.Bool();
        var connected = new NodeId[reader.U8()];
        for (var i = 0; i < connected.Length; i++)
        {
            connected[i] = new NodeId(reader.U64());
        }

        return new Candidacy(priority, isReady, isYielding, connected);
    }

    private static long ReadSize(ref PeerReader reader) => long.CreateSaturating(reader.U64());

    private static void WriteStalls(PeerBuffer target, StallReport stalls)
    {
        target.Bool(stalls.BlocksQuorum);
        target.U8(byte.CreateSaturating(stalls.Members.Count));
        foreach (var (member, cause) in stalls.Members.Take(byte.MaxValue))
        {
            target.U64(member.Value);
            target.U8((byte)cause);
        }
    }

    private static StallReport ReadStalls(ref PeerReader reader)
    {
        var blocksQuorum = reader.Bool();
        var members = new StalledMember[reader.U8()];
        for (var i = 0; i < members.Length; i++)
        {
            members[i] = new StalledMember(new NodeId(reader.U64()), (StallCause)reader.U8());
        }

        return new StallReport(members, blocksQuorum);
    }

    private static void WriteMarks(PeerBuffer target, HashMarks marks)
    {
        var ascending = marks.All().Reverse().ToArray();
        target.U8((byte)ascending.Length);
        foreach (var (position, hash) in ascending)
        {
            target.U64(position);
            target.U64(hash);
        }
    }

    private static HashMarks ReadMarks(ref PeerReader reader)
    {
        var marks = HashMarks.None;
        for (int left = reader.U8(); left > 0; left--)
        {
            marks = marks.With(reader.U64(), reader.U64());
        }

        return marks;
    }
}
