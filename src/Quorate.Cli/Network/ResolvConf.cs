using System.Globalization;
using System.Net;

namespace Quorate.Cli.Network;

/// <summary>
/// The DNS settings from resolv.conf(5). They are parsed here because the DnsClient library has two gaps. It ignores
/// the search list, which bare Kubernetes service names need. It also finds no name server on a machine whose only
/// interface is loopback.
/// </summary>
/// <param name="Suffixes">The domains that are appended to a relative name.</param>
/// <param name="Dots">A name with at least this many dots is tried as it is first (<c>ndots</c>).</param>
internal sealed record ResolvConf(IReadOnlyList<string> Suffixes, int Dots = 1)
{
    private const string DotsOption = "ndots:";

    /// <summary>The name servers, in order.</summary>
    public IReadOnlyList<IPAddress> NameServers { get; init; } = [];

    /// <summary>The settings of this machine; empty if it has no readable resolv.conf.</summary>
    public static ResolvConf OfThisMachine()
    {
        try
        {
            return Parse(File.ReadAllLines("/etc/resolv.conf"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new ResolvConf([]);
        }
    }

    /// <summary>Parses the lines of a resolv.conf. The last <c>search</c> or <c>domain</c> line wins.</summary>
    public static ResolvConf Parse(IEnumerable<string> lines)
    {
        var conf = new ResolvConf([]);
        foreach (var line in lines)
        {
            conf = line.Split('#', ';')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) switch
            {
                ["search" or "domain", .. var domains] => conf with
                {
                    Suffixes = [.. domains.Select(static domain => domain.Trim('.')).Where(static one => one != "")],
                },
                ["nameserver", var text, ..] when IPAddress.TryParse(text, out var address) =>
                    conf with { NameServers = [.. conf.NameServers, address] },
                ["options", .. var options] => conf with { Dots = DotsIn(options) ?? conf.Dots },
                _ => conf,
            };
        }

        return conf;
    }

    /// <summary>The names to query for <paramref name="name"/>, in order. A trailing dot makes it absolute.</summary>
    public IReadOnlyList<string> Candidates(string name)
    {
        var extended = Suffixes.Select(suffix => $"{name}.{suffix}");
        return name.EndsWith('.') ? [name]
            : name.Count('.') >= Dots ? [name, .. extended]
            : [.. extended, name];
    }

    private static int? DotsIn(string[] options) =>
        options.LastOrDefault(static option => option.StartsWith(DotsOption, StringComparison.Ordinal)) is { } last
        && int.TryParse(last.AsSpan(DotsOption.Length), CultureInfo.InvariantCulture, out var dots)
            ? dots
            : null;
}
