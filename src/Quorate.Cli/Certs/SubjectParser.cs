using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Certs;

/// <summary>Parses and validates the values of <c>--node</c> and <c>--client</c>.</summary>
internal static partial class SubjectParser
{
    private const int DnsNameCharsMax = 253;

    /// <exception cref="CommandException">A name or host is invalid, or a name is repeated.</exception>
    public static IReadOnlyList<CertificateSubject> Parse(IEnumerable<string> nodes, IEnumerable<string> clients)
    {
        CertificateSubject[] subjects = [.. nodes.SelectMany(ParseNodes), .. clients.SelectMany(Split).Select(Client)];

        // Compare without case, because names become file names and some file systems ignore case.
        var repeated = subjects.GroupBy(subject => subject.FileStem, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(group => group.Count() > 1)?.First();
        return repeated is null
            ? subjects
            : throw CommandException.Usage(
                $"{(repeated.IsNode ? "--node" : "--client")} '{repeated.Name}' is given more than once");
    }

    public static bool IsValidName(string name) => ValidName().IsMatch(name);

    /// <summary>The host as a certificate holds it: an IP address, or a DNS name in lowercase ASCII.</summary>
    /// <exception cref="CommandException">The text is neither an IP address nor a DNS name.</exception>
    public static string ParseHost(string node, string text)
    {
        // IPAddress.TryParse also accepts "10.1", "010.0.0.1" and "[::1]:2379". Reject those as likely mistakes.
        var bare = text is ['[', .. var inner, ']'] ? inner : text;
        if (IPAddress.TryParse(bare, out var address) && (address.AddressFamily == AddressFamily.InterNetwork
            ? address.ToString() == bare
            : !bare.AsSpan().ContainsAny('[', '%')))
        {
            return address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                ? throw CommandException.Usage(
                    $"--node {node}: nothing can connect to {text}; give the address that clients and peers use")
                : address.ToString();
        }

        return ToAscii(text) is { Length: <= DnsNameCharsMax } name && ValidDnsName().IsMatch(name)
            ? name
            : throw CommandException.Usage(
                $"--node {node}: '{text}' is not a host name or IP address; give hosts without a scheme or port, as "
                + "in --node n1=10.0.0.1,db1.example.com");
    }

    // Parses "n1=a,b,n2=c" as two nodes, as in --initial-cluster. "n1,n2" is two nodes as well.
    private static IEnumerable<CertificateSubject> ParseNodes(string text)
    {
        var nodes = new List<(string Name, List<string> Hosts)>();
        foreach (var item in Split(text))
        {
            if (item.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var host])
            {
                nodes.Add((RequireName("--node", name), [ParseHost(name, host)]));
            }
            else if (nodes is [.., { Hosts.Count: > 0 } last])
            {
                last.Hosts.Add(ParseHost(last.Name, item));
            }
            else
            {
                nodes.Add((RequireName("--node", item), []));
            }
        }

        return nodes.Select(node => CertificateSubject.Node(node.Name, node.Hosts));
    }

    private static CertificateSubject Client(string user) =>
        user.Equals(CertificateSubject.NodeCommonName, StringComparison.OrdinalIgnoreCase)
            ? throw CommandException.Usage(
                $"--client '{user}' is reserved: it is the common name of the nodes; choose another user name")
            : CertificateSubject.Client(RequireName("--client", user));

    private static string RequireName(string flag, string name) => IsValidName(name)
        ? name
        : throw CommandException.Usage(
            $"{flag} '{TablePrinter.Printable(name)}' is not a valid name: use up to 64 letters, digits, '.', '_', "
            + "'-' and '@', starting with a letter or digit");

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries);

    private static string? ToAscii(string name)
    {
        try
        {
            return new IdnMapping().GetAscii(name.ToLowerInvariant()).TrimEnd('.');
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    // RFC 5280 limits a common name to 64 characters.
    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._@-]{0,63}\z")]
    private static partial Regex ValidName();

    // A name whose last label is a number is a mistyped IP address.
    [GeneratedRegex(@"\A(\*\.)?([a-z0-9_-]{1,63}\.)*(?![0-9]+\z)[a-z0-9_-]{1,63}\z")]
    private static partial Regex ValidDnsName();
}
