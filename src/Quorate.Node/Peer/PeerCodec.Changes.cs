using System.Diagnostics.CodeAnalysis;
using Quorate.Raft;

namespace Quorate.Node;

/// <content>Encodes forwarded membership changes and the leader's responses; see docs/format/peer.md.</content>
public static partial class PeerCodec
{
    private enum ChangeKind : byte
    {
        Add = 1,
        Announce = 2,
        Update = 3,
        Promote = 4,
        Remove = 5,
        Replace = 6,
    }

    internal static bool TryWriteChange(PeerBuffer target, NodeId from, NodeId to, ChangeRequest request)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.ChangeRequest);
        WriteHead(target, from, to, Term.Zero);
        target.Proposal(request.Proposal);
        target.Bool(request.Force);
        target.U32(request.TimeoutMs);
        switch (request.Change)
        {
            case MemberChange.Add add:
                WriteChange(target, ChangeKind.Add, NodeId.None, add.Name, add.PeerUrls, add.StaysLearner);

                // An optional last field, which is sent only to add one specific node.
                if (add.Directory != UInt128.Zero)
                {
                    target.U128(add.Directory);
                }

                break;
            case MemberChange.Announce announce:
                WriteChange(target, ChangeKind.Announce, NodeId.None, "", announce.PeerUrls, announce.StaysLearner);
                break;
            case MemberChange.Update update:
                WriteChange(target, ChangeKind.Update, update.Member, "", update.PeerUrls, staysLearner: false);
                break;
            case MemberChange.Promote promote:
                WriteChange(target, ChangeKind.Promote, promote.Member, "", [], staysLearner: false);
                break;
            case MemberChange.Remove remove:
                WriteChange(target, ChangeKind.Remove, remove.Member, "", [], staysLearner: false);
                break;
            case MemberChange.Replace replace:
                WriteChange(
                    target, ChangeKind.Replace, replace.Member, replace.Name, replace.PeerUrls, staysLearner: false);
                break;
        }

        return PeerFrame.End(target, start);
    }

    internal static bool TryReadChange(ReadOnlySpan<byte> body, [NotNullWhen(true)] out ChangeRequest? request)
    {
        var reader = new PeerReader(body);
        var head = ReadHead(ref reader);
        var proposal = reader.Proposal();
        var force = reader.Bool();
        var timeoutMs = reader.U32();
        var change = ReadChange(ref reader);
        var good = reader.IsWhole && change is not null && proposal.Member == head.From;
        request = good ? new ChangeRequest(proposal, change!, force, timeoutMs) : null;
        return good;
    }

    internal static bool TryWriteChangeResponse(PeerBuffer target, NodeId from, NodeId to, ChangeAnswer response)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.ChangeAnswer);
        WriteHead(target, from, to, Term.Zero);
        target.Proposal(response.Proposal);
        target.U8((byte)response.Verdict);
        target.U8((byte)(response.Refused ?? 0));
        target.U64(response.Member.Value);
        target.String(PeerText.Fit(response.Words, ChangeAnswer.WordsBytesMax));
        return PeerFrame.End(target, start);
    }

    internal static bool TryReadChangeResponse(ReadOnlySpan<byte> body, [NotNullWhen(true)] out ChangeAnswer? response)
    {
        var reader = new PeerReader(body);
        ReadHead(ref reader);
        var proposal = reader.Proposal();
        var verdict = (ChangeVerdict)reader.U8();
        var rejected = (ChangeRefusal)reader.U8();
        var member = reader.Node();
        var words = reader.String(0, ChangeAnswer.WordsBytesMax);
        var isRejection = verdict == ChangeVerdict.Refused;
        var good = reader.IsWhole && Enum.IsDefined(verdict) && isRejection == (rejected != 0);
        response = good ? new ChangeAnswer(proposal, verdict, isRejection ? rejected : null, member, words) : null;
        return good;
    }

    private static void WriteChange(
        PeerBuffer target, ChangeKind kind, NodeId member, string name, IReadOnlyList<string> urls, bool staysLearner)
    {
        target.U8((byte)kind);
        target.U64(member.Value);
        target.String(name);
        target.Bool(staysLearner);
        PeerHello.WriteUrls(target, urls);
    }

    private static MemberChange? ReadChange(ref PeerReader reader)
    {
        var kind = (ChangeKind)reader.U8();
        var member = reader.Node();
        var name = reader.String(0, PeerHello.NameBytesMax);
        var staysLearner = reader.Bool();
        var urls = PeerHello.ReadUrls(ref reader);
        return kind switch
        {
            ChangeKind.Add => new MemberChange.Add(name, urls, staysLearner)
            {
                // An optional last field. Zero accepts a node with any data directory.
                Directory = reader.Left > 0 ? reader.U128() : UInt128.Zero,
            },
            ChangeKind.Announce => new MemberChange.Announce(urls, staysLearner),
            ChangeKind.Update => new MemberChange.Update(member, urls),
            ChangeKind.Promote => new MemberChange.Promote(member),
            ChangeKind.Remove => new MemberChange.Remove(member),
            ChangeKind.Replace => new MemberChange.Replace(member, name, urls),
            _ => null,
        };
    }
}
