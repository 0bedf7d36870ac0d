using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>
/// Masks the cluster-specific parts of etcdctl's output: ids, names, addresses, terms, times and sizes.
/// </summary>
internal sealed partial class Masks
{
    private readonly List<(string Text, string Instead)> _known = [];

    /// <summary>Adds the cluster id and these members' ids and addresses to the values that are masked.</summary>
    public void Learn(MemberListResponse members)
    {
        Add(members.Header.ClusterId, "CLUSTER");
        foreach (var member in members.Members)
        {
            Add(member.ID, "MEMBER");
            _known.AddRange(member.PeerURLs.Concat(member.ClientURLs).Select(static url => (url, "http://ADDRESS")));
            _known.AddRange(member.ClientURLs.Select(static url => (new Uri(url).Authority, "ADDRESS")));
        }
    }

    /// <summary>Decodes the base64 keys and values in JSON output.</summary>
    public static string Decode(string output) => Base64().Replace(output, static found =>
    {
        var text = Convert.FromBase64String(found.Groups["text"].Value);
        return $"{found.Groups["name"].Value}{Encoding.UTF8.GetString(text)}\"";
    });

    public string Apply(EtcdctlCall call, string output, long lease)
    {
        var masked = Decode(output);
        foreach (var (text, instead) in _known)
        {
            masked = masked.Replace(text, instead, StringComparison.Ordinal);
        }

        if (lease != 0)
        {
            masked = masked.Replace($"{lease:x16}", "LEASE", StringComparison.Ordinal)
                .Replace($"{lease:x}", "LEASE", StringComparison.Ordinal)
                .Replace($"{lease}", "LEASE", StringComparison.Ordinal);
        }

        masked = Name().Replace(masked, "NAME");
        masked = Session().Replace(masked, "$1/LEASE");
        masked = Changing().Replace(masked, "$1N");
        masked = Blanks().Replace(masked, " ");
        return call.Command switch
        {
            "endpoint" => InOrder(Figure().Replace(masked, "N")),

            // etcdctl resends a renewal if the response is slow, so remove duplicate lines.
            "lease" when call.Until is not null => string.Join('\n', masked.Split('\n').Distinct()),
            "snapshot" => HashAndSize().Replace(masked, "N"),

            // etcdctl orders members by their ids, which differ between clusters. One line may list several members, so
            // split the output at punctuation before sorting it.
            "member" => InOrder(Punctuation().Replace(masked, "\n")),
            _ => masked,
        };
    }

    // Sorts the lines, so that the result does not depend on which member is the leader.
    private static string InOrder(string lines) =>
        string.Join('\n', lines.Split('\n').Order(StringComparer.Ordinal));

    private void Add(ulong id, string instead)
    {
        _known.Add((id.ToString("x", CultureInfo.InvariantCulture), instead));
        _known.Add((id.ToString(CultureInfo.InvariantCulture), instead));
    }

    [GeneratedRegex("(?<name>\"(key|value)\":\")(?<text>[A-Za-z0-9+/]+=*)\"")]
    private static partial Regex Base64();

    // Matches the hash, key count and size of a snapshot file. Its revision is not masked.
    [GeneratedRegex("""(?<=^|\n\| |[hH]ash" ?: ?)[0-9a-f]+|(?<=(Key|Keys|Size)" ?: ?)\d+|\d+[ ,|]+[\d.]+ [kM]B""")]
    private static partial Regex HashAndSize();

    [GeneratedRegex(@"[\n,{}\[\]]|(?<==)""|""$", RegexOptions.Multiline)]
    private static partial Regex Punctuation();

    [GeneratedRegex(@"\bn[123]\b")]
    private static partial Regex Name();

    // A key that contains the id of a lease that etcdctl created.
    [GeneratedRegex(@"\b(job|seat)/[0-9a-f]{6,}")]
    private static partial Regex Session();

    [GeneratedRegex("""("?(?:raft_?term|lease|ttl)"? ?: ?|remaining\()\d+""", RegexOptions.IgnoreCase)]
    private static partial Regex Changing();

    // Matches table padding and borders, whose widths depend on the content.
    [GeneratedRegex("[ -]{2,}")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"\b\d[\d.]*( [kM]?B|[mµ]?s)?")]
    private static partial Regex Figure();
}
