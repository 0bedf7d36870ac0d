using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Who this member is to its peers, and the bounds of talking to them. Times are ticks.</summary>
public sealed class PeerHubOptions
{
    /// <summary>This member.</summary>
    public required NodeId Self { get; init; }

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its cluster.</summary>
    public required UInt128 ClusterId { get; init; }

    /// <summary>Its data directory.</summary>
    public required UInt128 DirectoryId { get; init; }

    /// <summary>Drawn at the start of this process; 0 to say none.</summary>
    public ulong BootNonce { get; init; }

    /// <summary>Where it says that it is reached.</summary>
    public IReadOnlyList<string> AdvertisedPeerUrls { get; init; } = [];

    /// <summary>Where its clients are served, for those who take the Raft listener for that.</summary>
    public IReadOnlyList<string> AdvertisedClientUrls { get; init; } = [];

    /// <summary>What is sent to whoever speaks HTTP to the Raft listener; empty: it is closed without a word.</summary>
    public ReadOnlyMemory<byte> AnswerToHttp { get; init; }

    /// <summary>
    /// Where members may be reached, by their names, beside the addresses that the configuration names. Only an aid to
    /// find them: whoever answers there must prove by its handshake that it is the member.
    /// </summary>
    public IReadOnlyList<StartMember> SaidAddresses { get; init; } = [];

    /// <summary>The directory id that is durably noted for a member id, or null. Called from any thread.</summary>
    public Func<NodeId, UInt128?> KnownDirectory { get; init; } = static _ => null;

    /// <summary>What this node is to a cluster now. Called from any thread.</summary>
    public Func<NodeState> State { get; init; } = static () => NodeState.Member;

    /// <summary>Lowest protocol version spoken.</summary>
    public ushort ProtocolMin { get; init; } = PeerFrame.ProtocolVersion;

    /// <summary>Highest protocol version spoken.</summary>
    public ushort ProtocolMax { get; init; } = PeerFrame.ProtocolVersion;

    /// <summary>The highest feature level that this build knows.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Latest;

    /// <summary>The feature level in force here. Called from any thread.</summary>
    public Func<uint> LevelInForce { get; init; } = static () => 1;

    /// <summary>The longest round trip worth waiting for, so that more is sent together. Default 0.5 ms.</summary>
    public TimeSpan NearLine { get; init; } = TimeSpan.FromMicroseconds(500);

    /// <summary>Told to peers, so that different timing is noticed. Default 100 ms.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Told to peers. Default 1000 ms.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>Longest pause between two dials; they start at one tick and double, with jitter. Default 100.</summary>
    public int RedialTicksMax { get; init; } = 100;

    /// <summary>A peer that was away for so long is logged as such: before, it may be starting. Default 1000.</summary>
    public int PatienceTicks { get; init; } = 1000;

    /// <summary>A connection not through its handshake by then is closed, dialing included. Default 300.</summary>
    public int HandshakeTicksMax { get; init; } = 300;

    /// <summary>A link on which nothing was sent for so long carries a keep-alive. Default 50.</summary>
    public int KeepAliveTicks { get; init; } = 50;

    /// <summary>A link on which nothing came for so long is closed. Default 200.</summary>
    public int SilenceTicksMax { get; init; } = 200;

    /// <summary>A link with a member that was removed is closed after so long. Default 1000.</summary>
    public int FarewellTicks { get; init; } = 1000;

    /// <summary>Bytes that one turn may gather for one peer; more are dropped. Default 16 MiB.</summary>
    public int TurnBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Peers known at a time, strangers of the same cluster included. Default 64.</summary>
    public int PeersMax { get; init; } = 64;

    /// <summary>Accepted connections in their handshake; one more closes the oldest. Default 64.</summary>
    public int StrangersMax { get; init; } = 64;

    /// <summary>Lists every setting that cannot be; empty when all are good.</summary>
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

    /// <summary>Times round trips to peers; null sends no probes.</summary>
    internal TimeProvider? Stopwatch { get; init; }

    /// <summary>The token that this member was bootstrapped with; empty if it did not start from a list.</summary>
    internal string BootstrapToken { get; init; } = "";

    /// <summary>The members of the current configuration. Called on any thread.</summary>
    internal Func<IReadOnlyList<MemberInfo>> Members { get; init; } = static () => [];

    /// <summary>
    /// A link that is quiet for so long is as good as closed when another process of the same member comes.
    /// </summary>
    internal int SuccessionTicks => KeepAliveTicks * 3 / 2;

    internal PeerHello HelloTo(NodeId expected) => new(
        ProtocolMin, ProtocolMax, FeatureLevel, ClusterId, Self, DirectoryId, expected, Damaged: false,
        (uint)HeartbeatInterval.TotalMilliseconds, (uint)ElectionTimeout.TotalMilliseconds, Name, AdvertisedPeerUrls)
    {
        AcceptsLargeFrames = true,
        State = State(),
        LevelInForce = LevelInForce(),
        BootNonce = BootNonce,
    };
}
