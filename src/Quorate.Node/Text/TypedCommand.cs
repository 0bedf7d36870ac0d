using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Builds the command lines that messages suggest.</summary>
/// <remarks>
/// A pasted command may reach another cluster, which may have the same member names. So a command that changes members
/// or data names a member by its id, or has <c>--cluster-id</c>. That option starts as a placeholder, which the command
/// line rejects, and <see cref="ForCluster"/> fills it in where the cluster is known.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TypedCommand
{
    private const string NoUrl = "URL";
    private const string ClusterOption = "--cluster-id";
    private const string UnknownCluster = $"{ClusterOption} CLUSTER_ID";

    /// <summary>The option that lets a revert, copy or move write several revisions.</summary>
    internal const string InPartsOption = "--in-parts";

    /// <summary>The command that discards all history.</summary>
    internal const string Compact = $"quorate compact {UnknownCluster}";

    /// <summary>The command that clears all alarms.</summary>
    internal const string DisarmAlarms = $"quorate alarm disarm {UnknownCluster}";

    /// <summary>Advice for an operator when memory is short.</summary>
    internal const string StepsToFreeMemory =
        $"discard history with `{Compact}`, delete keys, revoke unused leases, shorten a `--keep-history` policy if "
        + "there is one, or restart the member with a higher memory limit";

    /// <summary>
    /// Advice for an operator: how to restart a node empty, without deleting its old data or bootstrapping a new
    /// cluster.
    /// </summary>
    internal const string SetDataAside =
        "restart it with --bootstrap never and a new --data-dir and keep the old one, which may hold the only copy of "
        + "its data";

    /// <summary>The command that adds a running node. It is run against a current member.</summary>
    /// <remarks>This names no cluster, because a node that knows none may be added to any.</remarks>
    public static string Add(string name, IReadOnlyList<string> peerUrls) =>
        $"quorate member add {Word(name)} --peer-urls {Urls(peerUrls)}";

    /// <summary>
    /// The command that replaces a member with a running node. It must be sent to a member other than the one being
    /// replaced.
    /// </summary>
    /// <param name="old">The member to replace.</param>
    /// <param name="peerUrls">The new node's peer URLs.</param>
    /// <param name="name">The new node's name, if it differs from the old member's.</param>
    public static string Replace(string old, IReadOnlyList<string> peerUrls, string name = "") =>
        $"quorate member replace {Word(old)} --peer-urls {Urls(peerUrls)}"
        + (name.Length > 0 && name != old ? $" --name {Word(name)}" : "");

    /// <summary>The command that promotes a learner.</summary>
    public static string Promote(string name) => $"quorate member promote {Word(name)}";

    /// <summary>The command that clears a stopped node's data directory.</summary>
    public static string Reset(string dataDirectory) => $"quorate reset --data-dir {Word(dataDirectory)}";

    /// <summary>The steps for a removed node to rejoin.</summary>
    public static string StepsToComeBack(string name, MemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return StepsToRejoin(AddToKnownCluster(name, options.AdvertisePeerUrls), options);
    }

    /// <summary>Instructions for rejoining after data loss: the node replaces the member that it used to be.</summary>
    public static string StepsToBeReplaced(string name, MemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return StepsToRejoin(Replace(name, options.AdvertisePeerUrls), options);
    }

    /// <summary>The command that recovers one member after a permanent loss of quorum.</summary>
    public static string Recover(string dataDirectory) => $"quorate recover --data-dir {Word(dataDirectory)}";

    /// <summary>The command that starts a new cluster on the node that receives it, if that is in no cluster.</summary>
    public static string Begin(string name, string address) =>
        $"quorate raft-add {Word(name)} {Word(address)} {ClusterOption} 0";

    /// <summary>Quotes an argument if a shell would otherwise split or interpret it.</summary>
    public static string Word(string word)
    {
        ArgumentNullException.ThrowIfNull(word);
        return ShellQuoting.Quote(word);
    }

    /// <summary>Fills in the cluster id of the commands in a text, unless it is zero, which means unknown.</summary>
    internal static string ForCluster(string advice, UInt128 cluster) => cluster == UInt128.Zero
        ? advice
        : advice.Replace(UnknownCluster, $"{ClusterOption} {cluster:x32}", StringComparison.Ordinal);

    /// <summary>Like <see cref="Add"/>, for a node that is meant for a certain cluster.</summary>
    internal static string AddToKnownCluster(string name, IReadOnlyList<string> peerUrls) =>
        $"{Add(name, peerUrls)} {UnknownCluster}";

    /// <summary>The command that removes a member.</summary>
    internal static string Remove(string id) => $"quorate member remove {Word(id)}";

    /// <summary>The command that undoes the changes of one revision under a prefix.</summary>
    internal static string Revert(string prefix, long revision) =>
        $"quorate revert {Word(prefix)} --revision {revision} {UnknownCluster}";

    /// <summary>The command that runs a revert, copy or move in parts.</summary>
    internal static string InParts(string command, IEnumerable<string> arguments) =>
        $"quorate {command} {string.Join(' ', arguments.Select(Word))} {InPartsOption} {UnknownCluster}";

    /// <summary>
    /// The command that replaces a member, in backticks. If the member's id is unknown, it only names the command.
    /// </summary>
    internal static string QuoteReplace(NodeId old, IReadOnlyList<string> peerUrls) => old == NodeId.None
        ? "`quorate member replace` with its ID from `quorate member list`"
        : $"`{Replace($"{old}", peerUrls)}`";

    /// <summary>A URL at which clients on other machines reach a node; null if it advertises none.</summary>
    internal static string? ClientUrlOf(MemberOptions options) => options.AdvertiseClientUrls is [var first, ..]
        ? NodeUrl.ReplaceWildcard(first, NodeUrl.FindHost(options.AdvertisePeerUrls))
        : null;

    /// <summary>Instructions for saving the data of a running node whose files are gone.</summary>
    internal static string StepsToRescue(MemberOptions options)
    {
        var url = options.AdvertiseClientUrls is [var first, ..] ? Word(NodeUrl.ReplaceWildcard(first)) : NoUrl;
        return "Save its data before you stop it, because even moved files may lack the last writes: "
            + $"`quorate snapshot save rescued.db --endpoints {url}`. If other members still have their data, use "
            + "theirs, which may be newer: start them and replace this member, or run `quorate recover` if they are "
            + "no majority. Otherwise restore that snapshot";
    }

    private static string StepsToRejoin(string command, MemberOptions options)
    {
        var empty = options.InMemory ? "" : $"clear its data with `{Reset(options.DataDirectory)}`, ";
        return $"stop it, {empty}start it again, and run `{command}` against a current member";
    }

    private static string Urls(IReadOnlyList<string> urls) => urls.Count > 0 ? Word(string.Join(',', urls)) : NoUrl;
}
