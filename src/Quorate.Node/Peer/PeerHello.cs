using System.Diagnostics.CodeAnalysis;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The first message on a connection, which identifies the sender; see docs/format/peer.md.</summary>
/// <param name="ProtocolMin">The lowest protocol version that the sender supports.</param>
/// <param name="ProtocolMax">The highest protocol version that it supports.</param>
/// <param name="FeatureLevel">The highest feature level that it supports.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Member">Its member id.</param>
/// <param name="DirectoryId">
/// The id of its data directory. If this id has changed, the member has lost its log and its votes.
/// </param>
/// <param name="Expected">The member that it expects to reach; <c>None</c> for any.</param>
/// <param name="Damaged">Its log lost acknowledged entries to damage. Reserved.</param>
/// <param name="HeartbeatMs">Its heartbeat interval.</param>
/// <param name="ElectionMs">Its shortest election timeout.</param>
/// <param name="Name">Its name.</param>
/// <param name="PeerUrls">Its advertised peer URLs.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerHello(
    ushort ProtocolMin, ushort ProtocolMax, uint FeatureLevel, UInt128 ClusterId, NodeId Member, UInt128 DirectoryId,
    NodeId Expected, bool Damaged, uint HeartbeatMs, uint ElectionMs, string Name, IReadOnlyList<string> PeerUrls)
{
    /// <summary>The maximum length of a name, in bytes.</summary>
    public const int NameBytesMax = MemberRules.NameBytesMax;

    /// <summary>The maximum length of a URL, in bytes.</summary>
    public const int UrlBytesMax = MemberRules.UrlBytesMax;

    /// <summary>The maximum number of URLs.</summary>
    public const int UrlsMax = MemberRules.UrlsMax;

    private const byte DamagedFlag = 1;
    private const byte InquiryFlag = 2;
    private const byte InvitationFlag = 4;
    private const byte LargeFramesFlag = 8;
    private const byte LargeRepairsFlag = 16;
    private const byte LevelLimitFlag = 32;
    private const byte BuildFlag = 64;
    private static readonly byte[] Magic = "QUORATE\n"u8.ToArray();

    /// <summary>Whether this is a probe: the sender only wants the receiver's identity, and then disconnects.</summary>
    public bool IsInquiry { get; init; }

    /// <summary>
    /// Whether the sender invites the receiver to join its cluster. It does so only after the membership change that
    /// adds the receiver is committed. The invitation is valid only for the node whose data directory has the id
    /// <see cref="ExpectedDirectory"/>.
    /// </summary>
    public bool IsInvitation { get; init; }

    /// <summary>Whether the sender accepts frames above 8 MiB, and snapshot rows above 16 MiB.</summary>
    internal bool AcceptsLargeFrames { get; init; }

    /// <summary>Whether the peer accepts value requests up to the full limits of <see cref="ValueMessage"/>.</summary>
    internal bool AcceptsLargeRepairs { get; init; }

    /// <summary>The sender's membership state.</summary>
    public NodeState State { get; init; }

    /// <summary>The data directory id of the member that the sender expects to reach; 0 if unknown.</summary>
    public UInt128 ExpectedDirectory { get; init; }

    /// <summary>The name of the member that the sender expects to reach; empty if unknown.</summary>
    public string ExpectedName { get; init; } = "";

    /// <summary>The feature level of the sender's cluster, as far as the sender knows.</summary>
    public uint LevelInForce { get; init; }

    /// <summary>The level above which the leader must not raise the cluster; null for no limit.</summary>
    internal uint? FeatureLevelMax { get; init; }

    /// <summary>The sender's version and commit; empty if it does not report them.</summary>
    internal string Build { get; init; } = "";

    /// <summary>A random number chosen at the sender's startup; 0 if not provided.</summary>
    public ulong BootNonce { get; init; }

    /// <summary>The sender's uptime in ticks. Earlier releases use it to choose between two processes.</summary>
    public ulong TicksRun { get; init; }

    /// <summary>For example, <c>"n1" (n8e9e of cluster 3f…, directory 77…)</c>.</summary>
    public override string ToString() => ClusterId == UInt128.Zero
        ? $"\"{Name}\" (no cluster, directory {DirectoryId:x32})"
        : $"\"{Name}\" (member {Member}, cluster {ClusterId:x32}, directory {DirectoryId:x32})";

    /// <summary>
    /// Whether the sender's running cluster knows the receiver's name, but with another data directory. The receiver
    /// has then probably been wiped.
    /// </summary>
    internal bool ExpectsOtherDirectoryOf(PeerHello receiver) =>
        State == NodeState.Member && ExpectedName == receiver.Name && ExpectedDirectory != receiver.DirectoryId;

    internal void Write(PeerBuffer target)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.Hello);
        target.Bytes(Magic);
        target.U16(ProtocolMin);
        target.U16(ProtocolMax);
        target.U32(FeatureLevel);
        target.U128(ClusterId);
        target.U64(Member.Value);
        target.U128(DirectoryId);
        target.U64(Expected.Value);
        target.U8(Flags);
        target.U32(HeartbeatMs);
        target.U32(ElectionMs);
        target.String(Name);
        WriteUrls(target, PeerUrls);
        target.U8((byte)State);
        target.U128(ExpectedDirectory);
        target.String(ExpectedName);
        target.U32(LevelInForce);
        target.U64(BootNonce);
        target.U64(TicksRun);
        if (FeatureLevelMax is { } limit)
        {
            target.U32(limit);
        }

        if (Build.Length > 0)
        {
            target.String(Build);
        }

        Invariant.Holds(
            PeerFrame.End(target, start), $"a hello exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    /// <summary>Reads the body of a Hello. Trailing bytes are ignored, so that later versions can add fields.</summary>
    internal static bool TryRead(ReadOnlySpan<byte> body, [NotNullWhen(true)] out PeerHello? hello)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        var magic = reader.Bytes(Magic.Length);
        hello = new PeerHello(
            reader.U16(), reader.U16(), reader.U32(), reader.U128(), reader.Node(), reader.U128(), reader.Node(),
            ReadFlags(ref reader, out var flags), reader.U32(), reader.U32(), reader.String(1, NameBytesMax),
            ReadUrls(ref reader))
        {
            IsInquiry = (flags & InquiryFlag) != 0,
            IsInvitation = (flags & InvitationFlag) != 0,
            AcceptsLargeFrames = (flags & LargeFramesFlag) != 0,
            AcceptsLargeRepairs = (flags & LargeRepairsFlag) != 0,
            State = (NodeState)reader.U8(),
            ExpectedDirectory = reader.U128(),
            ExpectedName = reader.String(0, NameBytesMax),
            LevelInForce = reader.U32(),
            BootNonce = reader.U64(),
            TicksRun = reader.U64(),
            FeatureLevelMax = (flags & LevelLimitFlag) != 0 ? reader.U32() : null,
            Build = (flags & BuildFlag) != 0 ? reader.String(1, NameBytesMax) : "",
        };
        if (reader.Failed || !magic.SequenceEqual(Magic) || hello.Member == NodeId.None)
        {
            hello = null;
        }

        return hello is not null;
    }

    private byte Flags => (byte)(
        (Damaged ? DamagedFlag : 0) | (IsInquiry ? InquiryFlag : 0) | (IsInvitation ? InvitationFlag : 0)
        | (AcceptsLargeFrames ? LargeFramesFlag : 0) | (AcceptsLargeRepairs ? LargeRepairsFlag : 0)
        | (FeatureLevelMax is null ? 0 : LevelLimitFlag) | (Build.Length > 0 ? BuildFlag : 0));

    private static bool ReadFlags(ref PeerReader reader, out byte flags)
    {
        flags = reader.U8();
        return (flags & DamagedFlag) != 0;
    }

    internal static void WriteUrls(PeerBuffer target, IReadOnlyList<string> urls)
    {
        target.U8((byte)urls.Count);
        foreach (var url in urls)
        {
            target.String(url);
        }
    }

    internal static string[] ReadUrls(ref PeerReader reader)
    {
        int count = reader.U8();
        if (count > UrlsMax)
        {
            reader.Fail();
            return [];
        }

        var urls = new string[count];
        for (var i = 0; i < count; i++)
        {
            urls[i] = reader.String(1, UrlBytesMax);
        }

        return urls;
    }
}
