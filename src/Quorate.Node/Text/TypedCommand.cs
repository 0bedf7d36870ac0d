namespace Quorate.Node;

/// <summary>Commands as they are typed, for words that say what to do: they work when they are copied.</summary>
public static class TypedCommand
{
    private const string NoUrl = "URL";

    /// <summary>How to empty a node whose data may exist nowhere else, without creating another cluster.</summary>
    internal const string SetDataAside =
        "restart it with --bootstrap never and a new --data-dir and keep the old one, which may hold the only copy of "
        + "its data";

    private static readonly string Harmless = OperatingSystem.IsWindows() ? "-_./:=,@%+\\~" : "-_./:=,@%+";

    /// <summary>Takes a node that runs into a cluster; typed at a member of it.</summary>
    public static string Add(string name, IReadOnlyList<string> peerUrls) =>
        $"quorate member add {Word(name)} --peer-urls {Urls(peerUrls)}";

    /// <summary>Puts a node that runs in the place of a member; typed at another member.</summary>
    /// <param name="old">The member.</param>
    /// <param name="peerUrls">Where the node is reached.</param>
    /// <param name="name">The node's name, where it is not the member's.</param>
    public static string Replace(string old, IReadOnlyList<string> peerUrls, string name = "") =>
        $"quorate member replace {Word(old)} --peer-urls {Urls(peerUrls)}"
        + (name.Length > 0 && name != old ? $" --name {Word(name)}" : "");

    /// <summary>Makes a learner a voter.</summary>
    public static string Promote(string name) => $"quorate member promote {Word(name)}";

    /// <summary>Makes the directory of a node that does not run that of a new one.</summary>
    public static string Reset(string dataDirectory) => $"quorate reset --data-dir {Word(dataDirectory)}";

    /// <summary>How a node that was removed comes back, as in <c>stop it, type ...</c>.</summary>
    public static string StepsToComeBack(string name, MemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return StepsToBeTaken(Add(name, options.AdvertisePeerUrls), options);
    }

    /// <summary>How a member that has lost what it knew comes back in its own place.</summary>
    public static string StepsToBeReplaced(string name, MemberOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return StepsToBeTaken(Replace(name, options.AdvertisePeerUrls), options);
    }

    /// <summary>Goes on with one member when the quorum is lost for good.</summary>
    public static string Recover(string dataDirectory) => $"quorate recover --data-dir {Word(dataDirectory)}";

    /// <summary>Begins a new cluster at the node that is asked.</summary>
    public static string Begin(string name, string address) => $"quorate raft-add {Word(name)} {Word(address)}";

    /// <summary>One word, in quotes where a shell would take it apart.</summary>
    public static string Word(string word)
    {
        ArgumentNullException.ThrowIfNull(word);
        return word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || Harmless.Contains(letter))
            ? word
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }

    private static string StepsToBeTaken(string command, MemberOptions options)
    {
        var empty = options.InMemory ? "" : $"clear its data with `{Reset(options.DataDirectory)}`, ";
        return $"stop it, {empty}start it again, and run `{command}` against a current member";
    }

    private static string Urls(IReadOnlyList<string> urls) => urls.Count > 0 ? Word(string.Join(',', urls)) : NoUrl;
}
