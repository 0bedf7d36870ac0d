using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>This member's identity for handshakes, and the limits and timeouts (in ticks) of peer links.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerHubOptions
{
    internal const int UsualHandshakeTicks = 300, UsualSilenceTicks = 200;

    /// <summary>This member.</summary>
    public required NodeId Self { get; init; }

    /// <summary>This member's name.</summary>
    public required string Name { get; init; }

    /// <summary>This member's cluster id.</summary>
    public required UInt128 ClusterId { get; init; }

    /// <summary>This member's directory id.</summary>
    public required UInt128 DirectoryId { get; init; }

    /// <summary>
    /// A random number chosen at startup, by which peers tell two processes of one member apart; 0 for none.
    /// </summary>
    public ulong BootNonce { get; init; }

    /// <summary>The URLs at which peers reach this member.</summary>
    public IReadOnlyList<string> AdvertisedPeerUrls { get; init; } = [];

    /// <summary>This member's client URLs, for clients that connect to the peer port by mistake.</summary>
    public IReadOnlyList<string> AdvertisedClientUrls { get; init; } = [];

    /// <summary>The response to an HTTP request on the peer port. If empty, the connection is just closed.</summary>
    public ReadOnlyMemory<byte> AnswerToHttp { get; init; }

    /// <summary>
    /// Addresses to try for members, by name, besides those in the configuration. They are only hints: the handshake
    /// still verifies the member's identity.
    /// </summary>
    public IReadOnlyList<StartMember> SaidAddresses { get; init; } = [];

    /// <summary>
    /// Returns the data directory id that this node has persisted for a peer, or null. Called from any thread.
    /// </summary>
    public Func<NodeId, UInt128?> KnownDirectory { get; init; } = static _ => null;

    /// <summary>Returns this node's current membership state. Called from any thread.</summary>
    public Func<NodeState> State { get; init; } = static () => NodeState.Member;

    /// <summary>Lowest protocol version spoken.</summary>
    public ushort ProtocolMin { get; init; } = PeerFrame.ProtocolVersion;

    /// <summary>Highest protocol version spoken.</summary>
    public ushort ProtocolMax { get; init; } = PeerFrame.ProtocolVersion;

    /// <summary>The highest feature level that this build knows.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Latest;

    /// <inheritdoc cref="PeerHello.FeatureLevelMax"/>
    internal uint? FeatureLevelMax { get; init; }

    /// <summary>Set if this node bootstraps a cluster of its own by default.</summary>
    internal WipedNodeGuard? WipedNodeGuard { get; init; }

    /// <inheritdoc cref="PeerHello.Build"/>
    internal string Build { get; init; } = "";

    /// <summary>Returns the cluster's feature level, as applied on this member. Called from any thread.</summary>
    public Func<uint> LevelInForce { get; init; } = static () => 1;

    /// <summary>
    /// The longest round-trip time at which a peer counts as near. The leader may delay sending to a near peer until
    /// that peer responds, which makes batches larger. Default 0.5 ms.
    /// </summary>
    public TimeSpan NearLine { get; init; } = TimeSpan.FromMicroseconds(500);

    /// <summary>Sent in the handshake to detect mismatched settings. Default 100 ms.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Sent in the handshake to detect mismatched settings. Default 1000 ms.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>
    /// The longest delay between two dials. The delay starts at one tick and doubles, with jitter. Default 100.
    /// </summary>
    public int RedialTicksMax { get; init; } = 100;

    /// <summary>
    /// How many ticks to wait before logging that a peer is unreachable, since the peer may just be starting. Default
    /// 1000.
    /// </summary>
    public int PatienceTicks { get; init; } = 1000;

    /// <summary>The timeout for connecting, and then again for the handshake. Default 300.</summary>
    public int HandshakeTicksMax { get; init; } = UsualHandshakeTicks;

    /// <summary>A keep-alive is sent after this long without other outgoing data. Default 50.</summary>
    public int KeepAliveTicks { get; init; } = 50;

    /// <summary>A peer connection is closed after this many ticks without incoming data. Default 200.</summary>
    public int SilenceTicksMax { get; init; } = UsualSilenceTicks;

    /// <summary>How many ticks the connection to a removed member stays open. Default 1000.</summary>
    public int FarewellTicks { get; init; } = 1000;

    /// <summary>
    /// The maximum bytes buffered per peer in one node loop iteration. Further frames are dropped. Default 16 MiB.
    /// </summary>
    public int TurnBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// The maximum number of peers, including cluster members that are not in our configuration. Default 64.
    /// </summary>
    public int PeersMax { get; init; } = 64;

    /// <summary>The maximum number of pending incoming handshakes. One more evicts the oldest. Default 64.</summary>
    public int StrangersMax { get; init; } = 64;

    /// <summary>Returns an error message for each invalid setting.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        Require(Self != NodeId.None, "Self must be a member id other than 0");
        Require(
            Encoding.UTF8.GetByteCount(Name) is >= 1 and <= PeerHello.NameBytesMax && !Name.Any(char.IsControl),
            "Name must have 1 to 256 bytes and no control characters");
        Require(AdvertisedPeerUrls.Count <= PeerHello.UrlsMax, "AdvertisedPeerUrls must be at most 8");
        Require(
            AdvertisedPeerUrls.All(url => Encoding.UTF8.GetByteCount(url) is >= 1 and <= PeerHello.UrlBytesMax),
            "AdvertisedPeerUrls must have 1 to 512 bytes each");
        Require(ProtocolMin >= 1 && ProtocolMin <= ProtocolMax, "ProtocolMin must be 1 to ProtocolMax");
        Require(RedialTicksMax >= 1, "RedialTicksMax must be at least 1");
        Require(PatienceTicks >= 0, "PatienceTicks must not be negative");
        Require(HandshakeTicksMax >= 1, "HandshakeTicksMax must be at least 1");
        Require(KeepAliveTicks >= 1, "KeepAliveTicks must be at least 1");
        Require(SilenceTicksMax > KeepAliveTicks, "SilenceTicksMax must be greater than KeepAliveTicks");
        Require(TurnBytesMax >= 1, "TurnBytesMax must be at least 1");
        Require(PeersMax >= 1, "PeersMax must be at least 1");
        Require(StrangersMax >= 1, "StrangersMax must be at least 1");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }

    /// <summary>The clock that measures round-trip times to peers. If null, no round-trip probes are sent.</summary>
    internal TimeProvider? Stopwatch { get; init; }

    /// <summary>Exchanges clock reports with peers. If null, no reports are sent or read.</summary>
    internal ClusterClock? ClusterClock { get; init; }

    /// <summary>The cluster token, if this member was bootstrapped from a member list; otherwise empty.</summary>
    internal string BootstrapToken { get; init; } = "";

    /// <summary>The members of the current configuration. Called on any thread.</summary>
    internal Func<IReadOnlyList<MemberInfo>> Members { get; init; } = static () => [];

    /// <summary>
    /// When a second process connects as the same member, the connection to the first process is considered dead once
    /// it has been silent for this many ticks.
    /// </summary>
    internal int SuccessionTicks => KeepAliveTicks * 3 / 2;

    /// <summary>A member's <see cref="SilenceTicksMax"/>.</summary>
    internal static int SilenceTicksFor(int electionTicks) => Math.Max(UsualSilenceTicks, 2 * electionTicks);

    internal PeerHello HelloTo(NodeId expected) => new(
        ProtocolMin, ProtocolMax, FeatureLevel, ClusterId, Self, DirectoryId, expected, Damaged: false,
        (uint)HeartbeatInterval.TotalMilliseconds, (uint)ElectionTimeout.TotalMilliseconds, Name, AdvertisedPeerUrls)
    {
        AcceptsLargeFrames = true,
        AcceptsLargeRepairs = true,
        State = State(),
        LevelInForce = LevelInForce(),
        FeatureLevelMax = FeatureLevelMax,
        Build = Build,
        BootNonce = BootNonce,
    };
}
